/* Faults in LMDB's files.
 *
 * LMDB maps two files into memory, so an error in reading or writing them arrives as SIGBUS or
 * SIGSEGV. For the one store of a node, the handler reports the cause:
 *
 *   data.mdb  damage: part of the file is missing or unreadable, or a page points nowhere
 *   lock.mdb  a full or failing disk: this file only lists the current readers
 *
 * Other faults and aborts kill the process as usual. But LMDB trusts the sizes in its pages,
 * so damage can also crash memcpy or malloc. The handler cannot tell that from a bug. It leaves an
 * empty file CRASH next to data.mdb, and each start checks the pages until they are found sound.
 */
#pragma once
#include <stdbool.h>

#include <lmdb.h>

typedef void (*fault_fn)(void *owner, const char *what);

/* Starts handling faults of this environment, which is open in `dir`. on_damage must not return;
 * it runs on the thread that faulted. */
void fault_watch(MDB_env *env, const char *dir, fault_fn on_damage, void *owner);
/* Calls `read`, which may only read in an open transaction. Returns NULL, or the damage if a fault
 * has ended the call. on_damage is not called then. */
const char *fault_catch(void (*read)(void *owner), void *owner);
/* Before the environment is closed. */
void fault_forget(void);
/* These look for the file CRASH in `dir`, and delete it. */
bool fault_has_crashed(const char *dir);
void fault_forget_crash(const char *dir);

/* Replaces the map of lock.mdb by a copy in memory, for btrfs, where every write to the file needs
 * free space. Call it after fault_watch and before anybody reads. Other processes no longer see
 * this one's readers. Returns false when out of memory or when the file cannot be read. */
bool fault_free_lock_file(void);
