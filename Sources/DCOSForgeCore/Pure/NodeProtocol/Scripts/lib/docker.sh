# shellcheck shell=bash
# Queries the Docker daemon with Perl, which starts in 1/4 of curl's time and 1/10 of docker's.

# ask_docker PATH SECONDS: execs a process that prints the last line of the daemon's response. The
# numbers are AF_UNIX and SOCK_STREAM.
# shellcheck disable=SC2016
ask_docker() {
  exec perl -e '$SIG{ALRM} = sub { $! = 124; die "timed out\n" }; alarm pop;
    socket(S, 1, 1, 0) && connect(S, pack("S Z*", 1, "/var/run/docker.sock")) or die "$!\n";
    syswrite S, "GET @ARGV HTTP/1.0\r\n\r\n"; print((<S>)[-1])' "$1" "$2"
}
