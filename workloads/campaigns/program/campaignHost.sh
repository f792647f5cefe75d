#!/bin/sh
# Moves credentials and large files from and to the campaign's host over HTTP; transfers.ts is the server.
# A task that lacks curl, or cannot reach that server, notes "indirect". Work Queue then moves its large files, which holds the manager up.
# shellcheck disable=SC2154

# NAME OPTION... Sets $_code. The URL is the attempt's permission, so it stays out of the process list.
_ask_campaign() {
    _name=$1
    shift
    [ ! -e _authorities.pem ] || set -- --cacert _authorities.pem "$@"
    for _pause in 1 3 9 ''; do
        _code=$(echo "url = $_attempt_url/$_name" | curl -q --config - --silent --globoff --noproxy '*' --fail --connect-timeout 10 \
            --speed-limit 1 --speed-time 300 --write-out '%{http_code}' "$@" 2>/dev/null)
        case $? in
        0) return 0 ;;
        # The server was there, and the connection broke.
        18 | 52 | 55 | 56) [ -z "$_pause" ] || sleep "$_pause" ;;
        *) return 1 ;;
        esac
    done
    return 1
}

# NAME FILE
_try_fetch() {
    _ask_campaign "$1" --create-dirs --continue-at - --output "$2"
}

# NAME FILE
_fetch() {
    _try_fetch "$1" "$2" && return
    _note indirect
    _note unfetched
    _fail 69 "$2 could not be fetched from the campaign's host"
}

# VARIABLE. Work Queue may lack TLS and verifies no certificate, so the password and the authority are those that `up` has put on the agent.
# inbox.py derives the same name.
_use_credential() {
    [ -r "${WORKER_PASSWORD_FILE:-}" ] && [ -r "${WORKER_AUTHORITIES_FILE:-}" ] ||
        _fail 78 "this worker cannot fetch credentials: WORKER_PASSWORD_FILE and WORKER_AUTHORITIES_FILE must name files that it can read"
    _login=$({ echo "${_attempt_url##*/} $1" && cat "$WORKER_PASSWORD_FILE"; } | sha256sum)
    (umask 077 && _ask_campaign "${_login%% *}" --proto =https --cacert "$WORKER_AUTHORITIES_FILE" --output "_credential-$1") ||
        _fail 69 "the credential $1 could not be fetched from ${_attempt_url%/transfers/*}; that needs curl, and HTTPS with a certificate of the site's authority"
    export "$1=$PWD/_credential-$1"
}

# NAME ENTRY KIB. One task of a host fetches, and the others wait for it.
_fill_cache() (
    flock 9 || exit
    touch "$2.lock"
    [ ! -e "$2" ] || exec touch "$2"
    find "${2%/*}" -type f -mtime +0 -delete
    # The disk is the host's, so the cache leaves most of what is free.
    # shellcheck disable=SC2046
    set -- "$@" $(df -Pk "${2%/*}" | tail -n 1)
    [ "${7:-0}" -gt $((4 * $3)) ] && _try_fetch "$1" "$2.part" && mv "$2.part" "$2"
) 9>>"$2.lock"

# NAME FILE SHA256 KIB. For what all tasks read. Any task could have changed the host's copy, so each checks its own.
_fetch_common() {
    _cache=${WORKER_HOST_CACHE:-/var/tmp/mesos-campaign-$(id -u)}
    mkdir -m 700 "$_cache" 2>/dev/null
    # shellcheck disable=SC3067
    if [ -O "$_cache" ] && [ ! -L "$_cache" ] && _fill_cache "$1" "$_cache/$3" "$4" 2>/dev/null; then
        if cat "$_cache/$3" >"$2"; then
            ! _has_digest "$2" "$3" || return 0
            rm -f "$_cache/$3"
        fi
        rm -f "$2"
    fi
    _fetch "$1" "$2"
    _check_input "$2" "$3"
}

# An attempt that the manager has given up must not upload. The manager also remembers those that have begun to.
_announce_upload() {
    _ask_campaign _uploading --request PUT --data '' --output /dev/null && return
    [ "$_code" = 410 ] || _note indirect
    return 1
}

# FILE. A finished job waits for room, however long it takes.
_send() {
    _has_waited=
    until _ask_campaign "${1##*/}" --upload-file "$1" --output /dev/null; do
        [ "$_code" = 507 ] || return
        [ -n "$_has_waited" ] || _note waitsForRoom
        _has_waited=yes
        sleep 5
    done
}

# Work Queue fetches what stays in _out. It takes a file that does not fit for a lost worker, and CCTools 7.16 crashes on it.
_send_large_results() {
    set -- _out/*
    [ -n "${_attempt_url:-}" ] && [ -e "$1" ] || return 0
    _stays=0
    while read -r _size _file; do
        [ "$_file" != total ] && [ "$_size" -gt "$_large_bytes" ] || continue
        if [ $_stays -eq 0 ] && _send "$_file" </dev/null; then rm "$_file"; else _stays=$((_stays + _size)); fi
    done <<END
$(wc -c "$@")
END
    [ $_stays -gt 0 ] || return 0
    _note indirect
    [ $_stays -gt "$_room_bytes" ] || return 0
    _note droppedBytes $_stays
    rm -f _out/*
}
