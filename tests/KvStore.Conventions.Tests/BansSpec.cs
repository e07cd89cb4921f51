using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>
/// Checks the sources for banned APIs. The analyzer rejects them at compile time (eng/Bans.targets), but this spec also catches
/// uses that an .editorconfig exempts.
/// </summary>
public sealed partial class BansSpec
{
    private static readonly string[] UnderTheActorBans =
    [
        "src/KvStore.Client", "src/KvStore.Coordination", "src/KvStore.Persistence",
        "src/KvStore.Listeners", "src/KvStore.Ports", "src/KvStore.Http", "src/KvStore.Redis.Server",
        "src/KvStore.DynamoDb.Server", "src/KvStore.Core", "src/KvStore.Redis.Commands", "src/KvStore.DynamoDb.Tables",
        "src/KvStore.Data", "src/KvStore.Backups", "src/KvStore.Wire", "src/KvStore.Node", "src/KvStore.Console",
    ];

    [Fact]
    public void Clocks_randomness_threads_and_timers_come_from_outside() =>
        Repository.AssertNone(
            UnderTheActorBans.SelectMany(folder => Find(folder, OutsideWorld())),
            "Time passes by the actor system's scheduler, and randomness comes from a seeded source:");

    [Fact]
    public void The_simulated_parts_of_the_listeners_use_the_machines_runtime_only_as_a_default() =>
        Repository.AssertNone(
            ((string[])["Ports/Keys", "Ports/Requests", "Ports/Transactions", "Redis.Server"])
                .SelectMany(part => Find($"src/KvStore.{part}", FixedRuntime()))
                .Where(finding => !finding.Contains("Redis.Server/Sockets/", StringComparison.Ordinal)),
            "Take the runtime from the gateway or the session:");

    [Fact]
    public void The_pure_projects_know_no_IO_and_no_Task() =>
        Repository.AssertNone(
            ((string[])["Core", "Commands", "Tables"]).SelectMany(project => Find($"src/KvStore.{project}", CoreBans())),
            "They return what is to be done; others carry it out:");

    [Fact]
    public void The_frameworks_flush_calls_are_used_nowhere() =>
        Repository.AssertNone(
            Find("src", FlushCalls()).Concat(Find("tests", FlushCalls()).Where(NotOurOwn)),
            "The framework hides a failed fsync; use KvStore.Storage's own:");

    [Fact]
    public void The_analyzer_that_enforces_the_bans_is_switched_off_only_in_the_exempt_files() =>
        Repository.AssertNone(
            Repository.Files
                .Where(f =>
                    f.EndsWith(".editorconfig", StringComparison.Ordinal) || f.EndsWith(".cs", StringComparison.Ordinal)
                    || f.EndsWith(".csproj", StringComparison.Ordinal) || f.EndsWith(".props", StringComparison.Ordinal))
                .Where(f => f != "tests/KvStore.Conventions.Tests/BansSpec.cs" && !BanExemptions.ByFile.ContainsKey(f))
                .Where(f => Repository.Text(f).Contains("RS0030", StringComparison.Ordinal)),
            "RS0030 is switched off in:");

    [Theory]
    [InlineData("src/KvStore.Listeners", "Listeners")]
    [InlineData("src/KvStore.Ports", "Listeners")]
    [InlineData("src/KvStore.Http", "Listeners")]
    [InlineData("src/KvStore.Redis.Server", "Listeners")]
    [InlineData("src/KvStore.DynamoDb.Server", "Listeners")]
    [InlineData("src/KvStore.Core", "Core")]
    [InlineData("src/KvStore.Redis.Commands", "Core")]
    [InlineData("src/KvStore.DynamoDb.Tables", "Core")]
    [InlineData("src/KvStore.Client", "Actors")]
    [InlineData("src/KvStore.Coordination", "Actors")]
    [InlineData("src/KvStore.Persistence", "Actors")]
    [InlineData("src/KvStore.Data", "Actors")]
    [InlineData("src/KvStore.Backups", "Actors")]
    [InlineData("src/KvStore.Wire", "Actors")]
    [InlineData("src/KvStore.Node", "Actors")]
    [InlineData("src/KvStore.Console", "Actors")]
    public void A_project_under_the_bans_names_its_list(string project, string list) =>
        Assert.Contains(
            $"<Bans>{list}</Bans>", Repository.Text($"{project}/{Path.GetFileName(project)}.csproj"), StringComparison.Ordinal);

    [Fact]
    public void No_test_sleeps_or_is_skipped() =>
        Repository.AssertNone(
            Find("tests", SleepsAndSkips()).Where(NotOurOwn)
                .Where(finding => !finding.StartsWith("tests/KvStore.Benchmarks/", StringComparison.Ordinal)),
            "A test waits for what happens, never for time, and runs always:");

    private static IEnumerable<string> Find(string folder, Regex pattern) =>
        from file in Repository.FilesUnder(folder, ".cs")
        from line in Repository.Lines(file).Index()
        let code = WithoutCommentsAndStrings(line.Item)
        where pattern.IsMatch(BanExemptions.ByFile.TryGetValue(file, out var exempt) ? Regex.Replace(code, exempt, "") : code)
        select $"{file}:{line.Index + 1}: {line.Item.Trim()}";

    private static bool NotOurOwn(string finding) =>
        !finding.StartsWith("tests/KvStore.Conventions.Tests/", StringComparison.Ordinal);

    private static string WithoutCommentsAndStrings(string line) =>
        CommentsAndStrings().Replace(line, m => m.Value.StartsWith('/') ? "" : "\"\"");

    [GeneratedRegex(@"//.*$|""(?:[^""\\]|\\.)*""")]
    private static partial Regex CommentsAndStrings();

    [GeneratedRegex(@"\bDateTime(Offset)?\.(Utc)?(Now|Today)\b|\bStopwatch\b|\bEnvironment\.TickCount"
        + @"|\bGuid\.(NewGuid|CreateVersion7)\b|\bRandom\.Shared\b"
        + @"|\bnew Random\(\)|\bTask\.(Run|Delay)\b|\.ConfigureAwait\("
        + @"|\bnew Thread\(|\bThreadPool\.|\bThread\.(Sleep|Yield|SpinWait)\b"
        + @"|\bnew Timer\(|\bPeriodicTimer\b|\bParallel\.|\bTimeProvider\.System\b|\bRandomNumberGenerator\b")]
    private static partial Regex OutsideWorld();

    [GeneratedRegex(@"\bSystem\.(IO|Net)\b|\b(async|await)\b|\b(Value)?Task\b(?!s)|\bnew Random\(|\bFile\.|\bSocket\b")]
    private static partial Regex CoreBans();

    [GeneratedRegex(@"(?<!\?\? )\bListenerRuntime\.Machine\b")]
    private static partial Regex FixedRuntime();

    [GeneratedRegex(@"\.Flush\(\s*(true|flushToDisk)|\bFlushToDisk\b")]
    private static partial Regex FlushCalls();

    [GeneratedRegex(@"\bThread\.Sleep\b|\bTask\.Delay\(|\bSkip\s*=|\[Fact\(Skip")]
    private static partial Regex SleepsAndSkips();
}
