#include "CTerminal.h"

// `git archive` replaces the placeholder below with the commit's hash (`export-subst`).
#ifndef DCOSFORGE_COMMIT
#define DCOSFORGE_COMMIT "$Format:%h$"
#endif

const char *ct_commit(void) {
  static const char commit[] = DCOSFORGE_COMMIT;
  return commit[0] == '$' ? "" : commit;
}
