#define _GNU_SOURCE
#include "CKeys.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int write_all(int fd, const uint8_t *bytes, size_t count) {
  while (count > 0) {
    ssize_t written = write(fd, bytes, count);
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    bytes += written;
    count -= (size_t)written;
  }
  return 0;
}

int ckeys_sync_folder(const char *path) {
  int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return errno;
  int number = fsync(fd) ? errno : 0;
  close(fd);
  return number;
}

int ckeys_begin_file(const char *temporary, const uint8_t *bytes, size_t count, int *fd) {
  *fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (*fd < 0) return errno;
  int number = write_all(*fd, bytes, count);
  // Only a hint: without it, the file system would commit its journal once for each file.
  (void)sync_file_range(*fd, 0, 0, SYNC_FILE_RANGE_WRITE);
  return number;
}

int ckeys_finish_file(int fd, const char *temporary, const char *path, bool replaces) {
  int number = fsync(fd) ? errno : 0;
  if (close(fd) && !number) number = errno;
  if (!number && (replaces ? rename(temporary, path) : link(temporary, path))) number = errno;
  if (number || !replaces) unlink(temporary);
  return !replaces && number == EEXIST ? 0 : number;
}

static int distrust(const struct stat *status, mode_t kind, unsigned forbidden) {
  if ((status->st_mode & S_IFMT) != kind) return CKEYS_OTHER_KIND;
  if (status->st_uid != geteuid() && status->st_uid != 0) return CKEYS_OTHER_OWNER;
  return status->st_mode & forbidden ? CKEYS_OPEN_TO_OTHERS : 0;
}

int ckeys_open(const char *path, int flags, bool follows, unsigned forbidden, int *fd,
               int64_t *size) {
  // Without O_NONBLOCK, opening a FIFO would block.
  *fd = open(path, flags | O_CLOEXEC | O_NONBLOCK | (follows ? 0 : O_NOFOLLOW), 0600);
  if (*fd < 0) return errno == ELOOP ? CKEYS_OTHER_KIND : errno;
  struct stat status;
  int fault = fstat(*fd, &status) ? errno : distrust(&status, S_IFREG, forbidden);
  *size = status.st_size;
  if (fault) close(*fd);
  return fault;
}

int ckeys_make_folder(const char *path) {
  char part[PATH_MAX];
  size_t length = strlen(path);
  if (length >= sizeof part) return ENAMETOOLONG;
  memcpy(part, path, length + 1);
  for (size_t i = 1; i <= length; i++) {
    if (part[i] != '/' && part[i] != 0) continue;
    char kept = part[i];
    part[i] = 0;
    if (mkdir(part, 0700) && errno != EEXIST) return errno;
    part[i] = kept;
  }
  return 0;
}

// Returns whether the file's group stands for its owner alone: it has the owner's numeric ID, or it
// is the owner's primary group, with the same name and no other member.
static bool is_private_group(const struct stat *status) {
  if (status->st_gid == status->st_uid) return true;
  char user_text[4096], group_text[4096];
  struct passwd user, *has_user = NULL;
  struct group group, *has_group = NULL;
  getpwuid_r(status->st_uid, &user, user_text, sizeof user_text, &has_user);
  getgrgid_r(status->st_gid, &group, group_text, sizeof group_text, &has_group);
  if (!has_user || !has_group || user.pw_gid != group.gr_gid) return false;
  for (char **member = group.gr_mem; *member; member++)
    if (strcmp(*member, user.pw_name) != 0) return false;
  return strcmp(group.gr_name, user.pw_name) == 0;
}

// Returns why an ancestor directory cannot be trusted, or 0. Anyone who can write to it could
// replace the private directory, so, as in OpenSSH, only this user and root may. There are three
// exceptions: a sticky directory protects its entries, a private group counts as its owner, and the
// user who invoked sudo counts as root.
static int distrust_above(const struct stat *status) {
  const char *caller = geteuid() == 0 ? getenv("SUDO_UID") : NULL;
  struct stat seen = *status;
  if (caller && strtoul(caller, NULL, 10) == seen.st_uid) seen.st_uid = 0;
  if (seen.st_mode & S_ISVTX) return distrust(&seen, S_IFDIR, 0);
  bool trusts_group = status->st_mode & 020 && is_private_group(status);
  return distrust(&seen, S_IFDIR, trusts_group ? 002 : 022);
}

int ckeys_check_parent(const char *path, char *seen) {
  struct stat status;
  if (!realpath(path, seen)) return errno;
  for (;;) {
    if (stat(seen, &status)) return errno;
    int fault = distrust_above(&status);
    if (fault || strcmp(seen, "/") == 0) return fault;
    char *slash = strrchr(seen, '/');
    slash[slash == seen] = 0;
  }
}

int ckeys_check_folder(const char *path, char *seen) {
  struct stat status;
  if (strlen(path) >= PATH_MAX) return ENAMETOOLONG;
  strcpy(seen, path);
  if (lstat(path, &status)) return errno;
  int fault = distrust(&status, S_IFDIR, 022);
  if (fault) return fault;
  char parent[PATH_MAX + 3];
  snprintf(parent, sizeof parent, "%s/..", path);
  return ckeys_check_parent(parent, seen);
}
