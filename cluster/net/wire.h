/* For src/config/welcome.c. */
#pragma once
#include "base/wire.h"
