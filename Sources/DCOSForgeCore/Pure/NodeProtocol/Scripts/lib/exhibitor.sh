# shellcheck shell=bash
# has_static_backend: whether its list of servers is fixed (`start_exhibitor.py`).
has_static_backend() {
  local text=''
  { IFS= read -r -d '' text </opt/mesosphere/etc/exhibitor; } 2>/dev/null
  [[ $text == *EXHIBITOR_BACKEND=STATIC* ]]
}
