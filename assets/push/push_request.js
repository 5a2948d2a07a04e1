// Requests to /api/me/push, at the node that serves the page.
import { accept } from "../base/language.js";
import { tr } from "../base/words.js";

/** Resolves to the response, or rejects with a sentence and the status as its cause.
 * @param {string} method @param {object} [body] */
export async function requestPush(method, body, path = "") {
  /** A page that has moved sets `reply` (setup_forms.js).
   * @type {{request: string, fields?: object, reply?: Promise<any>}} */
  const detail = { request: method + path, fields: body };
  dispatchEvent(new CustomEvent("livetea:push", { detail }));
  let value = await detail.reply;
  if (!value?.status) {
    const headers = { accept, "content-type": "application/json" };
    value = await fetch(`/api/me/push${path}`, { method, headers, body: JSON.stringify(body) })
      .then(async answer => ({ ...(await answer.json()), status: answer.status }))
      .catch(() => ({}));
  }
  const { status, message = tr("The server did not respond. Try again.") } = value;
  if (status !== 200) throw new Error(message, { cause: status });
  return value;
}
