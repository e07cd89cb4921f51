using KvStore.Core.Causality;
using KvStore.Core.Identity;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Causality;

/// <summary>Each shortcut for the usual state, which has one sibling and one clock entry, equals the general rule.</summary>
public sealed class ShortcutProperties
{
    [Fact]
    public void A_merge_equals_the_merge_of_the_heads() => ForAllSeeds(random =>
    {
        var states = StatesOf(random);
        foreach (var (held, arriving) in states.SelectMany(_ => states, (one, other) => (one, other)))
        {
            var seen = new SeenEvents(ClockOf(random), DotOf(random));
            var byOther = new SeenEvents(ClockOf(random), default);
            Assert.Equal(
                Write(SiblingSet.SyncHeads(held, arriving, seen, byOther)),
                Write(SiblingSet.Sync(held, arriving, seen, byOther)));
        }
    });

    [Fact]
    public void Clocks_compare_and_join_entry_by_entry() => ForAllSeeds(random =>
    {
        var a = ClockOf(random);
        var b = ClockOf(random);
        var dot = DotOf(random);
        Assert.Equal(Highest([.. a.Entries, .. b.Entries]), a.Join(b).Entries.ToArray());
        Assert.Equal(Highest([.. a.Entries, dot]), a.With(dot).Entries.ToArray());
        Assert.Equal(a.Entries.SequenceEqual(Highest([.. a.Entries, .. b.Entries])), a.Covers(b));
        Assert.Equal(a.Entries.SequenceEqual(Highest([.. a.Entries, dot])), a.Covers(dot));
    });

    [Fact]
    public void Kept_bytes_equal_a_new_encoding_even_if_the_input_was_altered() => ForAllSeeds(random =>
    {
        foreach (var state in StatesOf(random))
        {
            var bytes = Write(state);
            Assert.Equal(bytes, Write(state));
            if (random.Next(2) == 0) bytes[random.Next(bytes.Length)] = (byte)random.Next(4);
            byte[] frame = [9, .. bytes, 9];
            if (SiblingSetCodec.TryRead(frame.AsMemory(1, bytes.Length), out var read))
                Assert.Equal(Write(SiblingSet.Of(read.Context, read.Siblings)), Write(read));
        }
    });

    [Fact]
    public void A_field_that_is_present_and_zero_is_not_passed_on()
    {
        var bytes = Write(SiblingSet.Empty.Update(VersionVector.Empty, Value(A, 1).With(default, default, expiresAt: 1)));
        bytes[^4] = 0; // the expiry, which precedes the length and two bytes of the value
        Assert.True(SiblingSetCodec.TryRead(bytes, out var read));
        Assert.Equal(Write(Single(A, 1)), Write(read));
    }

    [Fact]
    public void The_empty_state_a_decoded_tombstone_and_a_long_new_value_keep_no_bytes()
    {
        var deleted = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.Tombstone(Dot(A, 1)));
        var big = deleted.Update(deleted.Context, Sibling.OfValue(Dot(A, 2), new byte[SiblingSetCodec.MaxKeptBytes]));
        Assert.True(SiblingSetCodec.TryRead(Write(deleted), out var tombstone));
        Assert.True(SiblingSetCodec.TryRead(Write(SiblingSet.Empty), out var empty));
        Assert.NotEmpty(Write(big));
        Assert.True(tombstone.Encoded.Bytes.IsEmpty && empty.Encoded.Bytes.IsEmpty && big.Encoded.Bytes.IsEmpty);
    }

    [Fact]
    public void A_varint_is_read_only_in_its_shortest_form_whatever_follows_it() => ForAllSeeds(random =>
    {
        var value = (((ulong)random.NextInt64() << 1) | 1) >> random.Next(64);
        var bytes = new byte[2 * ClockCodec.MaxVarint];
        random.NextBytes(bytes);
        var length = ClockCodec.WriteVarint(bytes, value);
        for (var given = 0; given <= bytes.Length; given++)
        {
            ReadOnlySpan<byte> rest = bytes.AsSpan(0, given);
            Assert.Equal(given >= length, ClockCodec.TryReadVarint(ref rest, out var read));
            if (given >= length) Assert.Equal((value, given - length), (read, rest.Length));
        }
        bytes[length - 1] |= 0x80;
        bytes[length] = 0;
        ReadOnlySpan<byte> padded = bytes;
        Assert.False(ClockCodec.TryReadVarint(ref padded, out _));
    });

    [Fact]
    public void The_default_bucket_is_one_name_however_it_is_made()
    {
        HashSet<BucketName> names = [default, BucketName.Default, BucketName.Create("xdefault"[1..])];
        Assert.Equal("default", Assert.Single(names).Value);
    }

    private static void ForAllSeeds(Action<Random> test) => Seeds.Run(0, 300, 30_000, seed => test(new Random(seed)));

    private static SiblingSet[] StatesOf(Random random) =>
        History.Run(Enumerable.Range(0, random.Next(12)).Select(_ => random.Next())).States;

    private static Dot DotOf(Random random) => Dot(new NodeId(1, (ulong)random.Next(1, 4)), (ulong)random.Next(1, 4));

    private static VersionVector ClockOf(Random random) =>
        VersionVector.FromSorted(Highest([.. Enumerable.Range(0, random.Next(4)).Select(_ => DotOf(random))]));

    private static Dot[] Highest(Dot[] dots) => [.. dots.GroupBy(dot => dot.Incarnation).Select(same => same.Max()).Order()];

    private static byte[] Write(SiblingSet set)
    {
        var bytes = new byte[SiblingSetCodec.MaxSize(set)];
        return bytes[..SiblingSetCodec.Write(bytes, set)];
    }
}
