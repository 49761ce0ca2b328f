// The system calls for private files. Every function returns 0, an errno or a `CKEYS_` code below.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CKEYS_MUST_USE __attribute__((warn_unused_result))

// Creates the file `temporary` with mode 0600, and starts writing it to the disk. `fd` is negative
// unless it was created.
CKEYS_MUST_USE int ckeys_begin_file(const char *temporary, const uint8_t *bytes, size_t count,
                                    int *fd);
// Syncs and closes that file, and moves it to `path` atomically, or else removes it. Unless
// `replaces` is true, an existing file stays, which is not an error.
CKEYS_MUST_USE int ckeys_finish_file(int fd, const char *temporary, const char *path,
                                     bool replaces);
CKEYS_MUST_USE int ckeys_sync_folder(const char *path);
// The reasons not to trust a file or directory, as in OpenSSH. They are negative, unlike an errno.
enum {
  // It is a symbolic link, or otherwise not the expected regular file or directory.
  CKEYS_OTHER_KIND = -1,
  // It belongs to neither this user nor root.
  CKEYS_OTHER_OWNER = -2,
  // Group or others have one of the forbidden permissions.
  CKEYS_OPEN_TO_OTHERS = -3,
};
// Opens a trusted file without blocking. A symbolic link at `path` is followed only if `follows` is
// true. `forbidden` are the permission bits that the file must not have. O_CREAT uses mode 0600.
CKEYS_MUST_USE int ckeys_open(const char *path, int flags, bool follows, unsigned forbidden,
                              int *fd, int64_t *size);
// Creates a directory and its missing parents, with mode 0700.
CKEYS_MUST_USE int ckeys_make_folder(const char *path);
// Checks that a directory and all its ancestors can be trusted. `seen`, a buffer of PATH_MAX bytes,
// receives the path that was checked last.
CKEYS_MUST_USE int ckeys_check_folder(const char *path, char *seen);
// Checks like `ckeys_check_folder` an existing directory in which a private one is to be created.
CKEYS_MUST_USE int ckeys_check_parent(const char *path, char *seen);
