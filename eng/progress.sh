# Progress of long steps, on stderr. Sourced by ./kv and the scripts in this folder.

export KV_PROGRESS_BEGAN=${KV_PROGRESS_BEGAN:-$(date +%s)}

# progress MESSAGE: prints one line with the seconds since the outermost script started.
progress() { printf 'kv: [%3d s] %s\n' $(($(date +%s) - KV_PROGRESS_BEGAN)) "$1" >&2; }

# require_sdk: exits with instructions unless an SDK that global.json accepts is installed.
require_sdk() {
  ! dotnet --version > /dev/null 2>&1 || return 0
  local problem='dotnet is not on the PATH'
  ! command -v dotnet > /dev/null || problem="$(command -v dotnet) has no SDK of that version"
  cat >&2 <<END
kv: KvStore needs the .NET 11 SDK, and $problem. Nothing was built or run.
Install the SDK, and try again:
  Ubuntu          sudo apt install dotnet-sdk-11.0
  Fedora          sudo dnf install dotnet-sdk-11.0
  other systems   https://dotnet.microsoft.com/download/dotnet/11.0
END
  exit 1
}

# The compiler spends much of a first build on compiling and collecting for itself. These settings save a tenth of the time.
# The runtime reads the numbers as hexadecimal.
compiler_settings=(DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_TC_CallCountThreshold=400
  DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=10000000 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0)

# msbuild_step MESSAGE DOTNET-ARGUMENTS...: runs dotnet build, publish or pack, and prints a line for each finished project.
# The rest of the output is printed only if the command fails.
msbuild_step() {
  require_sdk
  progress "$1"; shift
  local log status=0 line; log=$(mktemp)
  env "${compiler_settings[@]}" dotnet "$@" -c Release -v minimal -nologo -tl:off 2>&1 | tee "$log" | while read -r line; do
    [[ $line != *' -> '*.dll ]] || progress "  ${line%% -> *}"
  done || status=$?
  [[ $status -eq 0 ]] || grep -vE ' -> .*\.dll$|^  Restored ' "$log" >&2
  rm -f "$log"
  return $status
}
