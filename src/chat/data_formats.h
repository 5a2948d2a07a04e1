/* The first data format of each feature. Compare these names with the cluster's format, a command's
 * format or an event's version. cluster/formats.h explains how a cluster changes its format.
 */
#pragma once

enum {
    /* release 0.2.0 */
    FORMAT_BOTS = 2,   /* tokens for bots */
    FORMAT_SALTED = 2, /* events have a salt */

    /* release 0.3.0 */
    FORMAT_ACCOUNTS = 3, /* accounts, private rooms, and cursors in the log */

    /* release 0.4.0 */
    FORMAT_ERASED_CHOICES = 4, /* replaced choices about notifications are erased */

    /* not released */
    FORMAT_PROPERTIES = 5, /* a stored account has a list of properties (account_codec.c) */

    DATA_FORMAT_NEWEST = 4
};
