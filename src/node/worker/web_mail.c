/* Sends thread messages for the parts of a web thread, and limits how much each address may
 * send. */
#include "base/mem.h"
#include "node/worker/web_thread.h"

void web_thread_to_domain(struct web_thread *thread, struct msg *msg)
{
    bool comes_back =
        msg->kind == MSG_COMMAND || msg->kind == MSG_CHANGE || msg->kind == MSG_BARRIER;
    if (comes_back) thread->msgs_pending++;
    mailbox_send(thread->domain, msg);
}

void web_thread_send_response(struct web_thread *thread, struct msg *msg)
{
    msg->kind = MSG_RESPONSE;
    thread->msgs_pending++;
    mailbox_send(&thread->mailbox, msg);
}

void web_thread_barrier(struct web_thread *thread, void (*on_response)(void *owner, int status),
                        void *owner)
{
    struct barrier_msg *msg = mem_new(sizeof *msg);
    *msg = (struct barrier_msg){
        .msg.kind = MSG_BARRIER, .thread = thread, .on_response = on_response, .owner = owner};
    web_thread_to_domain(thread, &msg->msg);
}

void web_thread_to_main(struct web_thread *thread, struct msg *msg)
{
    mailbox_send(thread->main, msg);
}

uint32_t web_thread_rate_ip(struct web_thread *thread, struct slice address)
{
    struct sender_id sender_id;
    sender_id_of_api(&sender_id, address);
    return rate_take(&thread->ip_rate, &sender_id, uv_now(&thread->loop));
}
