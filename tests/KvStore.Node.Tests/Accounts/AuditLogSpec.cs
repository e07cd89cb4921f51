using Akka.Event;
using KvStore.Node.Accounts;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Tests.Accounts;

/// <summary>Tests the files of the audit log.</summary>
public sealed class AuditLogSpec : ActorSpec
{
    private static readonly Caller Caller = new(new LoginPort("http", ""), Remote: null);

    private readonly MemoryFileSystem _files = new();

    [Fact]
    public async Task Entries_survive_a_restart_and_control_characters_do_not()
    {
        await NewLog().Record(Caller, Login.Node, "bucket drop", "shop\n\e[2J", AuditOutcome.Done);
        var entry = Assert.Single(await NewLog().Read(10, _ => true));
        Assert.Equal(("bucket drop", "shop??[2J", "done"), (entry.Action, entry.Detail, entry.Outcome));
    }

    [Fact]
    public async Task Requests_that_changed_nothing_are_kept_apart_from_changes()
    {
        var log = NewLog();
        foreach (var outcome in Enum.GetValues<AuditOutcome>()) await log.Record(Caller, Login.Node, "act", "", outcome);
        log.RecordFailedLogin(Caller, "app", "wrong password");
        Assert.Equal(5, (await log.Read(10, _ => true)).Count);
        Assert.Equal(["unknown", "done"], new AuditFile(_files, "/audit", "changes.log").Read().Select(entry => entry.Outcome));
    }

    [Fact]
    public void A_full_file_is_rotated_and_the_newest_entries_stay_in_order()
    {
        var file = new AuditFile(_files, "/audit", "changes.log", maxBytes: 2000);
        for (var number = 0; number < 100; number++) file.Append(Entry(number), sync: true);
        var kept = file.Read().Select(entry => int.Parse(entry.Detail)).ToList();
        Assert.InRange(kept.Count, 10, 40);
        Assert.Equal(Enumerable.Range(100 - kept.Count, kept.Count).Reverse(), kept);
        Assert.Equal(2, _files.List("/audit").Count);
    }

    [Fact]
    public void A_line_that_a_crash_cut_short_loses_no_other_entry()
    {
        var file = new AuditFile(_files, "/audit", "changes.log");
        file.Append(Entry(1), sync: true);
        file.Append(Entry(2), sync: true);
        using (var read = _files.OpenRead("/audit/changes.log"))
        using (var write = _files.OpenWrite("/audit/changes.log"))
            write.SetLength(read.Length - 10);
        file.Append(Entry(3), sync: true);
        Assert.Equal(["3", "1"], file.Read().Select(entry => entry.Detail));
    }

    private static AuditEntry Entry(int number) => new(DateTimeOffset.UnixEpoch, "app", "", "http", "act", $"{number}", "done");

    private AuditLog NewLog() => new(_files, "/audit", Sys.Scheduler, NoLogger.Instance);
}
