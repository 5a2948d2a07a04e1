/* The worst case: every directory is lost. The operator restores a backup on one computer, as
 * `livetea restore` does, and the others join it with empty directories. */
#pragma once
#include "simulation.h"

/* Call it when nobody waits for an answer and all nodes are up to date: then the backup has every
 * message. */
void restore_backup(struct simulation *simulation);
/* Makes a computer that is off the start of a new cluster with its own history, as
 * `livetea recover` does. Returns false if that fails. */
bool restore_in_place(struct computer *computer);
