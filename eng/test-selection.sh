# Which tests belong to which run. Sourced by eng/test, which sets mode, parts, only and name from its arguments.

# The projects, by how they use the machine. The longest come first.
simulator=KvStore.Simulator.Tests
# These only compute.
computing=(KvStore.Core.Tests KvStore.Storage.Tests KvStore.Redis.Commands.Tests KvStore.Wire.Tests KvStore.Conventions.Tests
  KvStore.DynamoDb.Tables.Tests KvStore.Data.Tests)
# These run actors in their own process, and often wait for timers and sockets.
waiting=(KvStore.Listeners.Tests KvStore.Cli.Tests KvStore.Client.Tests KvStore.Node.Tests KvStore.Hosting.Tests
  KvStore.DynamoDb.Server.Tests KvStore.Transport.Tests KvStore.Persistence.Tests KvStore.Compatibility.Tests KvStore.Console.Tests)
# These start node processes, one cluster at a time.
exclusive=(KvStore.Smoke.Tests KvStore.EndToEnd.Tests KvStore.Packages.Tests KvStore.Containers.Tests)

# The parts of --release. Each end-to-end test names its part in a trait, which ReleasePartsSpec checks.
end_to_end_parts=(faults operations programs upgrades)
self_contained_parts=(components simulations "${end_to_end_parts[@]}" packages planted-bugs)
all_parts=("${self_contained_parts[@]}" containers)

# The part "containers" deletes volumes and drains nodes, so it uses only an engine and a cluster that these variables name.
container_variables=(KV_TEST_DOCKER_HOST KV_TEST_KUBECONFIG KV_TEST_KUBE_CONTEXT KV_TEST_LOAD_IMAGE)

# is_in WORD WORDS...
is_in() { [[ " ${*:2} " == *" $1 "* ]]; }

is_chosen() { is_in "$1" "${chosen[@]}"; }

has_part() { [[ ${#parts[@]} -eq 0 ]] || is_in "$1" "${parts[@]}"; }

has_release_tests() {
  local part
  case $1 in
    KvStore.EndToEnd.Tests)
      for part in "${end_to_end_parts[@]}"; do ! has_part "$part" || return 0; done
      return 1 ;;
    KvStore.Packages.Tests) has_part packages ;;
    KvStore.Containers.Tests) has_part containers ;;
    "$simulator") has_part simulations ;;
    *) has_part components && grep -rqF '[Trait("Run", "Release")]' "tests/$1" ;;
  esac
}

# is_in_mode PROJECT: whether the run includes it if no project is named.
is_in_mode() {
  case $mode in
    long) true ;;
    release) has_release_tests "$1" ;;
    fast) ! is_in "$1" "${exclusive[@]}" ;;
    usual) ! is_in "$1" KvStore.EndToEnd.Tests KvStore.Packages.Tests KvStore.Containers.Tests ;;
  esac
}

# Sets chosen to the projects to run. It may also contain planted-bugs.
choose_projects() {
  local directory project all=("$simulator" "${computing[@]}" "${waiting[@]}" "${exclusive[@]}")
  for directory in tests/*.Tests; do
    is_in "${directory#tests/}" "${all[@]}" || refuse "add $directory to a list in eng/test-selection.sh"
  done
  chosen=()
  for project in "${all[@]}"; do
    if [[ ${#only[@]} -eq 0 ]]; then
      ! is_in_mode "$project" || chosen+=("$project")
    elif is_in "$project" "${only[@]}"; then
      [[ $mode != release ]] || has_release_tests "$project" || refuse "$project has no tests for --release${parts[0]:+ ${parts[*]}}"
      chosen+=("$project")
    fi
  done
  if is_chosen KvStore.Containers.Tests; then require_container_targets; fi
  if has_planted_bugs; then chosen+=(planted-bugs); fi
}

# Refuses a run that names the container tests or only some of their variables. Any other run leaves them out, and sets left_out.
require_container_targets() {
  local variable project missing=() others=()
  for variable in "${container_variables[@]}"; do [[ -n ${!variable:-} ]] || missing+=("$variable"); done
  [[ ${#missing[@]} -gt 0 ]] || return 0
  local need="the part containers needs the variables ${missing[*]} (see CONTRIBUTING.md)"
  if [[ ${#only[@]} -gt 0 || ${#parts[@]} -gt 0 || ${#missing[@]} -lt ${#container_variables[@]} ]]; then refuse "$need"; fi
  left_out="not run: $need"
  for project in "${chosen[@]}"; do [[ $project == KvStore.Containers.Tests ]] || others+=("$project"); done
  chosen=("${others[@]}")
}

# A run of named projects includes the planted bugs with Core, which has most of them.
has_planted_bugs() {
  [[ $mode =~ release|long && -z $name ]] || return 1
  has_part planted-bugs || return 1
  [[ ${#only[@]} -eq 0 ]] || is_in KvStore.Core.Tests "${only[@]}"
}

# Some projects, such as examples, are referenced by no test. One part compiles them, so that they stay correct.
builds_solution() { [[ $mode =~ release|long && ${#only[@]} -eq 0 ]] && has_part components; }

# Whether the chosen tests may run programs other than the .NET SDK and git.
needs_programs() {
  local project
  for project in "${chosen[@]}"; do
    case $project in
      KvStore.EndToEnd.Tests | KvStore.Packages.Tests) return 0 ;;
      KvStore.Containers.Tests) ;; # needs the engine's own programs, and few others
      planted-bugs | "$simulator" | KvStore.Core.Tests | KvStore.Storage.Tests | KvStore.Smoke.Tests) ;;
      *) [[ ! $mode =~ release|long ]] || return 0 ;;
    esac
  done
  return 1
}

# filter_of PROJECT: prints the filter for dotnet test.
filter_of() {
  case $mode:$1 in
    long:* | *:KvStore.Packages.Tests | *:KvStore.Containers.Tests) echo 'Run!=Planted' ;;
    *:KvStore.EndToEnd.Tests) (IFS='|'; echo "Run!=Long${parts[0]:+&(${parts[*]/#/Part=})}") ;;
    release:*) echo 'Run=Release&Run!=Long' ;;
    *) echo 'Run!=Release&Run!=Planted&Run!=Long' ;;
  esac
}
