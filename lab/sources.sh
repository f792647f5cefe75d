# Sourced by base.sh and repository.sh: the sources.list lines for the suite of the hosts. This machine's own
# sources need not have that suite, nor Debian at all.
set -euo pipefail
mirror_lines() {
  local known line lines mirror=${LAB_MIRROR:-} keyring=${LAB_KEYRING:-/usr/share/keyrings/debian-archive-keyring.gpg}
  if [ -z "$mirror" ]; then
    # Other publishers name their suites after Debian's, so the label decides.
    known=$(apt-get indextargets --format '$(REPO_URI) $(RELEASE) $(COMPONENT) $(LABEL)' 'Created-By: Packages' |
      awk 'NF == 4 && $3 == "main" && $4 ~ /^Debian(-Security)?$/' | sort -u)
    if grep -q " $LAB_SUITE main " <<<"$known"; then
      lines=$(awk -v s="$LAB_SUITE" '$2 == s || $2 == s"-updates" || $2 == s"-security" { print $1, $2, $3 }' <<<"$known")
    fi
    mirror=$(awk '$4 == "Debian" { print $1; exit }' <<<"$known")
  fi
  while read -r line; do
    echo "deb [signed-by=$keyring] $line"
  done <<<"${lines:-${mirror:-http://deb.debian.org/debian} $LAB_SUITE main}"
}
