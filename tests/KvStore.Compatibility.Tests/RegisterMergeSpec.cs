using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Restoring;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Upgrade.Registers;

namespace KvStore.Compatibility;

public sealed class RegisterMergeSpec
{
    private const long Now = 1_000_000;

    private static readonly NodeId[] Acceptors = [new(0, 1), new(0, 2), new(0, 3)];

    private readonly Ballot[] _floors = new Ballot[Acceptors.Length];

    [Fact]
    public void A_strong_key_has_the_value_of_the_highest_accepted_ballot() =>
        Assert.Equal(7ul, Restore(Accepted(3), Accepted(7), null)!.Version);

    [Fact]
    public void Of_a_deleted_or_expired_strong_key_only_the_version_is_left()
    {
        var deleted = new Register(BallotOf(4), new StrongValue(4, Exists: false));
        Assert.True(Restore(Accepted(3), deleted) is { Version: 4, Values: [] });
        var expired = new Register(BallotOf(3), Accepted(3).Value with { ExpiresAt = Now });
        Assert.True(Restore(expired) is { Version: 4, Values: [] });
        Assert.Null(Restore(Accepted(3), new Register(BallotOf(4), default, VersionFloor: 4)));
    }

    [Fact]
    public void A_strong_key_is_forgotten_only_when_the_floors_of_most_primaries_say_so()
    {
        _floors[1] = BallotOf(5);
        Assert.NotNull(Restore(Accepted(3), null, null));
        _floors[2] = BallotOf(5);
        Assert.Null(Restore(Accepted(3), null, null));
        Assert.NotNull(Restore(Accepted(6), null, null));
    }

    [Fact]
    public void A_restore_ignores_the_registers_of_imported_keys_even_if_those_were_deleted()
    {
        var bucket = new BucketRows(BucketDefinition.Default(3));
        var rows = new RowDraft(new NoRows());
        rows.Put([.. bucket.All.Begin, 0x01], "b"u8.ToArray());
        rows.Put(bucket.Record(Key.Of("d")), new byte[1]);
        var progress = new MigrationProgress(rows, bucket.Bucket);
        Assert.Equal([true, true, false, true], "abcd".Select(name => progress.HasImported(Key.Of($"{name}"))));
    }

    private static Ballot BallotOf(ulong round) => new(RingEpoch.First, round, Acceptors[0], 1);

    private static Register Accepted(ulong round) => new(BallotOf(round), new StrongValue(round, Exists: true, new byte[1]));

    private RestoredKey? Restore(params Register?[] held)
    {
        var list = new PreferenceList(RingEpoch.First, default, 3, MovePhase.None, [.. Acceptors], [.. Acceptors]);
        var copies = Acceptors.Select(node => new PartitionCopy(node, ReplicaMeta.New, new Lazy<ulong>(0UL)));
        return new RegisterMerge(list, [.. copies.Zip(_floors)]).Restore(Key.Of("key"), held, Now);
    }

    private sealed class NoRows : IRowReader
    {
        public bool TryGet(byte[] key, out ReadOnlyMemory<byte> value)
        {
            value = default;
            return false;
        }

        public IEnumerable<Row> Scan(RowRange range, bool descending = false) => [];
    }
}
