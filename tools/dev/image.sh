# ./dev image: the container images, with the programs of `./dev release`, in build/image; its tests; the plain manifests.

# Debian 12 has none of them. conda-forge has, under these names.
declare -A KUBERNETES_PACKAGES=([helm]=kubernetes-helm [kubectl]=kubernetes-client [kubelet]=kubernetes-server
  [coredns]=coredns)

# need_programs PROGRAM...: from the PATH, or else installed into build/kubernetes.
need_programs() {
  local place="$ROOT/build/kubernetes" program verb=create
  local -a missing=()
  PATH="$place/bin:$PATH"
  for program in "$@"; do command -v "$program" >/dev/null || missing+=("${KUBERNETES_PACKAGES[$program]}"); done
  ((${#missing[@]})) || return 0
  command -v micromamba >/dev/null ||
    die "this needs $* on the PATH, or micromamba, which installs ${missing[*]} from conda-forge"
  [[ -d $place ]] && verb=install
  phase "setup (${missing[*]})" micromamba "$verb" -y -q -p "$place" -c conda-forge "${missing[@]}"
}

build_image() {
  setup_groups image && build_optimized && phase "image" as_root "$PYTHON" -B "$ROOT/tools/image/conclave_image.py" \
    "$ROOT/build/archive" "$ROOT/build/image"
}

cmd_image() {
  case "${1:-}" in
    "") build_image && say "to use it: podman load --input build/image/conclave.tar (docs/operate/containers.md)" ;;
    --manifests) need_programs helm && "$PYTHON" "$ROOT/tools/image/manifests.py" ;;
    --test)
      setup_groups containers && need_programs helm kubectl kubelet coredns && build_image &&
        phase "test of containers" as_root env PATH="$PATH" "$PYTHON" -B "$ROOT/tests/containers/containers_test.py" "${@:2}"
      ;;
    *) die "image: unknown option '$1' (./dev help)" ;;
  esac
}
