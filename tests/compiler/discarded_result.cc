// The compiler must refuse this file if DISCARD names one of its functions.
#include "base/result.h"

conclave::Result<> without_value();
conclave::Result<int> with_value();

void call() {
  (void)without_value();
  (void)with_value();
#ifdef DISCARD
  DISCARD();
#endif
}
