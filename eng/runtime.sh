# Sourced by the scripts that build for one platform.

# this_runtime: prints this machine's .NET runtime identifier, or "any" if KvStore has no precompiled build for it.
this_runtime() {
  case $(uname -sm) in
    'Linux x86_64') echo linux-x64 ;;
    'Linux aarch64') echo linux-arm64 ;;
    *) echo any ;;
  esac
}
