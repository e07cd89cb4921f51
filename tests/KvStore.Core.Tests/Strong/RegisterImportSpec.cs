using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Core.Strong;
using KvStore.Core.StrongCalls;
using KvStore.Core.Tests.PartitionLogs;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Strong;

/// <summary>Tests the migration of registers into a log, and how a restore reads a partition that has both forms.</summary>
public sealed class RegisterImportSpec
{
    private readonly StrongRows _rows = new();

    public RegisterImportSpec() =>
        _rows.Ring = _rows.Ring.Next(strongEpochs: new StrongEpochs(RingEpoch.None, Migration: _rows.Ring.Epoch.Next()));

    [Fact]
    public void A_key_waits_for_the_value_with_the_highest_ballot_in_a_majority()
    {
        var postponed = Assert.IsType<Postponed.UntilImported>(_rows.Do("k", new RegisterCommand.Get()));
        var export = Export(cursor: null, [.. postponed.Keys]);
        Assert.Null(export.OnPage(Rings.Node(1), Page(Register("k", round: 7, version: 3))));
        _rows.Run(export.OnPage(Rings.Node(2), Page(Register("k", round: 6, version: 2)))!);
        Assert.Equal((3, 3UL), _rows.Get("k"));
    }

    [Fact]
    public void A_floor_raises_later_versions_and_hides_no_value()
    {
        Import(default(ImportCursor), Page(Register("k", round: 1, version: 3)), Page() with { VersionFloor = 40 });
        Assert.Equal(((3, 3UL), 4UL, 41UL), (_rows.Get("k"), _rows.Put("k", 9), _rows.Put("new", 9)));
    }

    [Fact]
    public void A_page_covers_only_the_keys_that_both_acceptors_have_sent()
    {
        Import(
            default(ImportCursor), Page(Register("a", 1, 1)) with { IsLast = false },
            Page(Register("a", 1, 1), Register("b", round: 1, version: 1)));
        Assert.IsType<Postponed.UntilImported>(_rows.Do("b", new RegisterCommand.Get()));
        var cursor = Assert.IsType<Postponed.UntilAllImported>(_rows.Run(new FinishImport()).Answer).Cursor;
        Import(cursor, Page(Register("b", round: 2, version: 2)), Page(Register("b", round: 1, version: 1)));
        Assert.Equal((2, (2, 2UL)), (_rows.Count(), _rows.Get("b")));
    }

    [Fact]
    public void A_key_that_was_imported_and_deleted_is_not_imported_again()
    {
        var page = Page(Register("k", round: 1, version: 3));
        Import(cursor: null, page, page, LogWorld.KeyOf("k").Key);
        _rows.Do("k", new RegisterCommand.Delete());
        _rows.Wait(TimeSpan.FromHours(1));
        Import(default(ImportCursor), page, page);
        Assert.Equal((null, 4UL), _rows.Get("k"));

        _rows.Wait(TimeSpan.FromHours(1));
        Import(cursor: null, page, page, LogWorld.KeyOf("k").Key);
        Assert.Equal((null, 0UL), _rows.Get("k"));
    }

    [Fact]
    public void A_request_that_changed_the_register_does_not_run_again_on_the_log()
    {
        var (register, request) = (Register("k", round: 1, version: 3), new RequestId(5, 8));
        var page = Page(register with { Value = register.Value with { Recent = [new RecentRequest(request, 3)] } });
        Import(default(ImportCursor), page, page);
        var repeated = _rows.Do("k", new RegisterCommand.Put(new byte[] { 3 }), new CallIdentity(request, IsRepeat: true));
        Assert.Equal((3UL, (3, 3UL)), (Assert.IsType<RegisterOutcome.Done>(repeated).Version, _rows.Get("k")));
    }

    private static Ballot BallotOf(ulong round) => new(RingEpoch.First, round, Rings.Node(1), 1);

    /// <summary>The value is the version.</summary>
    private static FrozenRegister Register(string key, ulong round, byte version) =>
        new(LogWorld.KeyOf(key).Key, BallotOf(round), new RegisterValue(new[] { version }, version, []));

    private static RegisterPage Page(params FrozenRegister[] registers) => new(registers, IsLast: true, VersionFloor: 0);

    private static RegisterExport Export(ImportCursor? cursor, Key[] keys) =>
        new(LogWorld.Bucket, Electorate.Of([Rings.Node(1), Rings.Node(2), Rings.Node(3)]), cursor, keys);

    private void Import(ImportCursor? cursor, RegisterPage first, RegisterPage second, params Key[] keys)
    {
        var export = Export(cursor, keys);
        export.OnPage(Rings.Node(1), first);
        _rows.Run(export.OnPage(Rings.Node(2), second)!);
    }
}
