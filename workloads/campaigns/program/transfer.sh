#!/bin/sh
# A task's transfers from and to remote storage. _steps.sh loads these functions, after those of task.sh.
# An answer of "200 OK" proves nothing, because a login page gives it too.

# Uploads up to this size are read back. Larger ones cannot be mistaken for a login page by their size.
_SMALL_BYTES=1048576

# The file _unreachable exists while the latest request has found the storage down, and _absent once the storage has denied having a file.
# Requests run in subshells, so no variable would do.
_note_outage() {
    [ ! -e _unreachable ] || _note outage
}

# OPTION... Status 51 stands for all errors of the connection (GetShellCode in XrdClStatus.hh). A redirector without data servers keeps a
# request waiting until it expires, which has the same status as a refused login. 3011 is kXR_NotFound.
_xrdcp() {
    rm -f _unreachable
    xrdcp --nopbar "$@" 2>_xrdcp_errors && return
    set -- $?
    if [ "$1" -eq 51 ] || grep -q 'Operation expired' _xrdcp_errors; then : >_unreachable; fi
    ! grep -qF '[3011]' _xrdcp_errors || : >_absent
    cat _xrdcp_errors >&2
    return "$1"
}

# URL TOKEN_FILE OPTION... The token and the URL, which a redirect may have signed, stay out of the process list.
_curl() {
    _config_url=$1 _config_token=$2 _authorities=${X509_CERT_DIR:-/etc/grid-security/certificates}
    shift 2
    [ ! -d "$_authorities" ] || set -- --capath "$_authorities" "$@"
    [ -z "${X509_USER_PROXY:-}" ] || set -- --cert "$X509_USER_PROXY" "$@"
    # A web proxy would read a token that travels in plain text.
    case $_config_url in [hH][tT][tT][pP]:*) [ -z "$_config_token" ] || set -- --noproxy '*' "$@" ;; esac
    {
        printf 'url = %s\n' "$_config_url"
        [ -z "$_config_token" ] || printf 'header = "Authorization: Bearer %s"\n' "$(tr -d '[:space:]' <"$_config_token")"
    } | curl --config - --silent --show-error --globoff --proto =https,http --speed-limit 1 --speed-time 300 "$@"
    set -- $?
    # The name is unknown, the connection fails or breaks, or nothing arrives.
    case $1 in 6 | 7 | 18 | 28 | 35 | 52 | 55 | 56) : >_unreachable ;; *) [ ! -e _unreachable ] || rm _unreachable ;; esac
    return "$1"
}

# URL URL. Whether they end with the same name.
_have_same_name() {
    set -- "${1%%\?*}" "${2%%\?*}"
    set -- "${1%/}" "${2%/}"
    [ "${1##*/}" = "${2##*/}" ]
}

# URL. Prints SCHEME://HOST, or nothing if the URL has a login or anything else that could disguise its host.
_print_host() {
    printf '%s\n' "$1" | LC_ALL=C tr '[:upper:]' '[:lower:]' |
        LC_ALL=C sed -nE 's#^(https?://([a-z0-9._-]+|\[[0-9a-f:]+\]))(:[0-9]+)?([/?].*)?$#\1#p'
}

# SCHEME://HOST URL. Whether the user has named the host: in the URL, or in $_trusted_redirects.
_is_named() (
    set -f
    for _entry in $(_print_host "$2") ${_trusted_redirects:-}; do
        case $1 in "$_entry") return 0 ;; esac
        case $_entry in *://\*.*) case $1 in "${_entry%%\**}"*"${_entry#*\*}") return 0 ;; esac ;; esac
    done
    return 1
)

# URL OUTPUT OPTION... Follows redirects, and sets $_code, $_type, $_bytes and $_reached from the last answer. $_via describes the redirect.
# Storage often hands a file's transfer to another server. That one gets the token if it demands one, is named, and is reached by HTTPS alone.
_request() {
    _asked=$1 _reached=$1 _output=$2 _token=${BEARER_TOKEN_FILE:-} _token_on_demand=${BEARER_TOKEN_FILE:-} _via='' _advice=
    _server=${1#https://} && _server=https://${_server%%/*}
    shift 2
    for _ in 1 2 3 4 5 6 7 8 9 10 11 12; do
        # An empty answer may leave the previous one in the file.
        true >"$_output" || return
        _answer=$(_curl "$_reached" "$_token" --output "$_output" "$@" \
            --write-out '%{http_code} %{size_download} -%{redirect_url} %{content_type}') || return
        read -r _code _bytes _next _type <<END
$_answer
END
        _next=${_next#-}
        case $_code in
        2??) return 0 ;;
        401 | 403)
            [ -z "$_token" ] && [ -n "$_token_on_demand" ] || break
            _token=$_token_on_demand
            ;;
        30[12378])
            [ -n "$_next" ] || break
            _via=" after a redirect to ${_next%%\?*}"
            # It means "GET this instead".
            if [ "$_code" = 303 ] && [ "${1:-}" = --upload-file ]; then
                echo "the server answered with a redirect to ${_next%%\?*}, which may be a login page; check the credentials" >&2
                return 22
            fi
            _reached=$_next _token='' _next_host=$(_print_host "$_next")
            if ! _is_named "$_next_host" "$_asked"; then
                _token_on_demand='' _advice="; if you trust it, add ${_next_host:-its host} to trustedRedirects"
                case $_reached in
                https://*) ;;
                *)
                    echo "the server answered with a redirect to ${_next%%\?*}, which is not encrypted$_advice" >&2
                    return 22
                    ;;
                esac
            fi
            case $_reached in
            "$_server"/*) _token=${BEARER_TOKEN_FILE:-} ;;
            https://*) _have_same_name "$_asked" "$_reached" || _token_on_demand= ;;
            *) _token_on_demand= ;;
            esac
            ;;
        404 | 410)
            ! _have_same_name "$_asked" "$_reached" || : >_absent
            break
            ;;
        408 | 429 | 500 | 502 | 503 | 504 | 507)
            : >_unreachable
            break
            ;;
        *) break ;;
        esac
    done
    [ -n "$_token" ] || [ -z "${BEARER_TOKEN_FILE:-}" ] || _via="$_via, which does not get the token$_advice"
    echo "the server answered $_code$_via" >&2
    return 22
}

# URL FILE
_get() {
    case $1 in
    https:*)
        _request "$1" "$2" || return
        [ "$_code" != 200 ] || return 0
        echo "the server answered $_code$_via, without the file" >&2
        return 22
        ;;
    *) _xrdcp --force "$1" "$2" ;;
    esac
}

# URL. Storage answers 404 for a file that it lacks.
_answers_anything() (
    _request "$1.no-such-file" /dev/null 2>/dev/null
)

# URL FILE, after its _get.
_is_login_page() {
    case $1 in https:*) ;; *) return 1 ;; esac
    case $_type in text/html* | application/xhtml*) _is_html=yes ;; *) _is_html= ;; esac
    if _have_same_name "$1" "$_reached"; then
        # Some servers call every file HTML.
        [ -n "$_is_html" ] && head -c 512 "$2" | LC_ALL=C grep -qiE '<(!doctype html|html|head|body|form|meta|script|title|h1|p)[ >]' || return
    elif [ -z "$_is_html" ]; then
        _answers_anything "$1"
        return
    fi
    case $1 in *.html | *.htm | *.xhtml) _answers_anything "$1" ;; esac
}

# URL FILE [SHA256]
_download() {
    mkdir -p "${2%/*}"
    _get "$1" "$2" >_errors 2>&1 || {
        _status=$?
        _note_outage
        _fail $_status "the download of $1 failed: $(cat _errors)"
    }
    rm -f _errors
    ! _is_login_page "$1" "$2" || _has_digest "$2" "${3:-}" ||
        _fail 22 "the download of $1 failed: the server sent a web page$_via, which may be a login page; check the credentials"
}

# FILE, after its _download.
_note_digest() {
    _note downloaded "$(sha256sum <"$1")"
}

# URL. WebDAV creates one folder at a time (RFC 4918, section 9.3.1).
_make_folder() {
    case $1 in https://*/*) ;; *) return 1 ;; esac
    _request "$1/" /dev/null --request MKCOL || { _make_folder "${1%/*}"; _request "$1/" /dev/null --request MKCOL; }
}

# FILE URL
_put() {
    case $2 in
    https:*)
        _request "$2" /dev/null --upload-file "$1" 2>/dev/null && return
        _make_folder "${2%/*}" 2>/dev/null
        _request "$2" /dev/null --upload-file "$1"
        ;;
    # With --posc, the server discards incomplete files.
    *) _xrdcp --force --posc --path "$1" "$2" ;;
    esac
}

# URL COMMAND...
_xrdfs() {
    _rest=${1#*://} && _server=${1%%://*}://${_rest%%/*}
    shift
    xrdfs "$_server" "$@" "/${_rest#*//}" 2>/dev/null
}

# URL. Prints the size that the server reports, if any.
_ask_size() {
    case $1 in
    https:*) _request "$1" _reply --head 2>/dev/null && sed -n 's/^[Cc]ontent-[Ll]ength: *\([0-9]*\).*/\1/p' _reply | tail -n 1 ;;
    *) _xrdfs "$1" stat | sed -n 's/^Size: *//p' ;;
    esac
}

# URL. Prints the number of bytes that the server sends.
_measure_size() {
    case $1 in
    https:*) _get "$1" /dev/null && echo "$_bytes" ;;
    *) { _xrdcp "$1" - && : >_measured; } | wc -c && rm _measured 2>/dev/null ;;
    esac
}

# FILE URL. `xrdcp --cksum` would fail on a server that has no checksums, or another kind.
_has_other_checksum() {
    case $2 in https:*) return 1 ;; esac
    _remote=$(_xrdfs "$2" query checksum) || return
    case $_remote in
    "adler32 "*) _own=$(xrdadler32 "$1" 2>/dev/null) ;;
    "md5 "*) _own=$(md5sum <"$1") ;;
    *) return 1 ;;
    esac || return
    # Some servers leave out leading zeros.
    [ "$(echo "${_remote#* }" | tr A-F a-f | sed 's/^0*//')" != "$(echo "${_own%% *}" | sed 's/^0*//')" ]
}

# URL BYTES SHA256. Returns 1 if the server has another file, and 2 if it sends none.
# A credential may allow writing but not reading, so the size alone can suffice.
_compare_remote() {
    if [ "$2" -le $_SMALL_BYTES ] && _get "$1" _reply 2>/dev/null; then
        ! _has_digest _reply "$3" || return 0
        echo "the server sends other bytes than it was given${_via:-}; check the credentials" >&2
        return 1
    fi
    [ "$(_ask_size "$1")" != "$2" ] || return 0
    if ! _found=$(_measure_size "$1" 2>_reply); then
        echo "the server does not confirm that it has the file: $(cat _reply)" >&2
        return 2
    fi
    [ "$_found" -ne "$2" ] || return 0
    echo "the server has $_found bytes instead of $2" >&2
    return 1
}

# FILE URL. Succeeds if the server has the file.
_confirm() {
    _size=$(($(wc -c <"$1"))) _digest=
    [ "$_size" -gt $_SMALL_BYTES ] || _digest=$(sha256sum <"$1")
    _compare_remote "$2" "$_size" "${_digest%% *}" || return
    _has_other_checksum "$1" "$2" || return 0
    echo "the server reports another checksum: $_remote" >&2
    return 1
}

# FOLDER URL NAME... Replaces the files with receipts if the server confirms all of them.
_upload() {
    _folder=$1 _url=$2
    shift 2
    for _name; do
        _errors=$({ _put "$_folder/$_name" "$_url/$_name" && _confirm "$_folder/$_name" "$_url/$_name"; } 2>&1 >/dev/null) && continue
        printf '\nthe upload to %s failed: %s\n' "$_url/$_name" "$_errors"
        _note_outage
        return 69
    done
    for _name; do
        _digest=$(sha256sum <"$_folder/$_name") || exit
        echo "${_digest%% *} $(wc -c <"$_folder/$_name") $_url/$_name" >"_out/${_name}_uploaded" || exit
        rm "$_folder/$_name"
    done
}

# URL BYTES SHA256. This and the next answer a question of verification.py, or end the task if the storage does not say.
_verify_upload() {
    rm -f _absent
    _errors=$(_compare_remote "$@" 2>&1)
    case $?:$1 in
    0:*) _note answer whole ;;
    1:https:*) if _answers_anything "$1"; then _fail 22 "$1 may be a login page; check the credentials"; else _note answer damaged; fi ;;
    1:*) _note answer damaged ;;
    *) if [ -e _absent ]; then _note answer missing; else _fail 69 "$1: $_errors"; fi ;;
    esac
}

# URL
_verify_input() {
    rm -f _absent
    if (_download "$1" job/input); then
        _note answer "$(sha256sum <job/input)"
    else
        [ -e _absent ] || exit 69
        _note answer missing
    fi
}
