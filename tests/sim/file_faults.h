/* More faults for a run with files: clocks that pass the files' deadlines, and processes
 * that end inside the calls of store/file_store.h. */
#pragma once
#include "simulation.h"

/* Moves all wall clocks ahead, and makes each collector run. */
void file_faults_pass_time(struct simulation *simulation, int64_t by_ms);
/* Lets a day pass after the first event, so that uploads can be old. Then uploads begin. */
void file_faults_open(struct simulation *simulation);
/* May add a fault to one of faults.h. faults_repair ends it. */
void file_faults_begin(struct simulation *simulation);
/* Sets all wall clocks to the latest one. Returns the offset that they have now. */
int64_t file_faults_align_clocks(struct simulation *simulation);
/* Sets all clocks to the same time, after every deadline. */
void file_faults_pass_deadlines(struct simulation *simulation);
