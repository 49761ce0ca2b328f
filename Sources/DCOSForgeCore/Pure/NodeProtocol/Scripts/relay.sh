# shellcheck shell=bash
# Connects standard input and output to port $2 of address $1, until either side ends. Prints + once
# it is connected, and exits with 7 if it cannot connect. Runs without the prelude.

relay_in_python() {
  PATH=/opt/mesosphere/bin:$PATH python3 -BIS -c 'import os, socket, sys, threading
try:
    peer = socket.create_connection((sys.argv[1], int(sys.argv[2])))
except OSError:
    sys.exit(7)
def send():
    for chunk in iter(lambda: os.read(0, 65536), b""):
        peer.sendall(chunk)
    os._exit(0)
threading.Thread(target=send, daemon=True).start()
chunk = b"+"
while chunk:
    sys.stdout.buffer.write(chunk)
    sys.stdout.buffer.flush()
    chunk = peer.recv(65536)' "$@"
}

relay() {
  if ! bash_has_sockets; then
    relay_in_python "$@"
    return
  fi
  exec 3<>"/dev/tcp/$1/$2" || return 7
  printf +
  cat <&3 &
  local reader=$!
  # A server may stop reading and still respond, so only the end of the input ends the reader.
  { cat >&3 && kill $reader; } <&0 >/dev/null 2>&1 &
  wait $reader || true
}

relay "$@"
