using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Diagnostics;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;

namespace KvStore.Wire.Formats;

/// <summary>
/// Encodes the steps of an anti-entropy exchange. Kind numbers are never reused (6 and 7 are retired). Sums and hashes are eight
/// bytes, big-endian.
/// </summary>
internal static class ExchangeFields
{
    private const int MinKey = 4;
    private const int HashSize = sizeof(ulong);

    public static void Exchange(this WireWriter writer, ExchangeMessage step)
    {
        writer.Count(step.Step);
        writer.Hash(step.Responder);
        switch (step)
        {
            case ExchangeMessage.Open open:
                writer.Byte((byte)(open.IsFill ? StepKind.OpenFill : StepKind.Open));
                writer.Epoch(open.Epoch);
                writer.Count(open.Depth);
                writer.Hash(open.Root);
                writer.SeenClaim(open.SeenClaim);
                break;
            case ExchangeMessage.Opened opened:
                writer.Byte((byte)StepKind.Opened);
                writer.Count(opened.Depth);
                writer.Hash(opened.Root);
                writer.SeenClaim(opened.SeenClaim);
                break;
            case ExchangeMessage.Declined declined:
                writer.Byte((byte)StepKind.Declined);
                writer.Byte((byte)declined.Reason);
                writer.Epoch(declined.Fence);
                break;
            case ExchangeMessage.GetSums get:
                writer.Byte((byte)StepKind.GetSums);
                writer.Count(get.Level);
                writer.Numbers(get.Parents);
                break;
            case ExchangeMessage.Sums sums:
                writer.Byte((byte)StepKind.Sums);
                writer.Count(sums.Level);
                writer.Numbers(sums.Parents);
                writer.Hashes(sums.Children);
                break;
            default:
                writer.Keys(step);
                break;
        }
    }

    public static ExchangeMessage Exchange(this ref WireReader reader)
    {
        var number = reader.Count(int.MaxValue);
        var responder = reader.Hash();
        return reader.Step() with { Step = number, Responder = responder };
    }

    private static ExchangeMessage.Open Open(this ref WireReader reader) =>
        new(reader.Epoch(), reader.Count(HashTree.MaxDepth), reader.Hash(), reader.SeenClaim());

    private static ExchangeMessage Step(this ref WireReader reader) => reader.Choice<StepKind>() switch
    {
        StepKind.Open => reader.Open(),
        StepKind.OpenFill => reader.Open() with { IsFill = true },
        StepKind.Opened => new ExchangeMessage.Opened(reader.Count(HashTree.MaxDepth), reader.Hash(), reader.SeenClaim()),
        StepKind.Declined => new ExchangeMessage.Declined(reader.Choice<ExchangeEnd>(), reader.Epoch()),
        StepKind.GetSums => new ExchangeMessage.GetSums(reader.Count(HashTree.MaxDepth), reader.Numbers()),
        StepKind.Sums => new ExchangeMessage.Sums(
            reader.Count(HashTree.MaxDepth), reader.Numbers(), reader.Hashes()),
        StepKind.Push => new ExchangeMessage.Push(reader.KeyStates()),
        StepKind.Pushed => new ExchangeMessage.Pushed(reader.KeyStates(), reader.Keys()),
        StepKind.Pull => new ExchangeMessage.Pull(reader.Keys()),
        StepKind.Pulled => new ExchangeMessage.Pulled(reader.KeyStates(), reader.Keys()),
        StepKind.Failed => new ExchangeMessage.Failed(),
        StepKind.Complete => new ExchangeMessage.Complete(),
        StepKind.GetKeys => new ExchangeMessage.GetKeys(
            reader.Count(HashTree.MaxDepth), reader.Numbers(), reader.Range(), reader.Count(WireLimits.MaxList), reader.Hashes()),
        StepKind.Listed => new ExchangeMessage.Listed(reader.KeyHashes(), reader.Numbers(), reader.KeyOrNone()),
        _ => throw new UnreachableException(),
    };

    public static void KeyHash(this WireWriter writer, KeyHash entry)
    {
        writer.Key(entry.Key);
        writer.Hash(entry.Hash);
    }

    public static ImmutableArray<KeyHash> KeyHashes(this ref WireReader reader) => reader.List(
        WireLimits.MaxList, MinKey + HashSize, static (ref WireReader source) => new KeyHash(source.Key(), source.Hash()));

    public static ImmutableArray<BucketKey> Keys(this ref WireReader reader) =>
        reader.List(WireLimits.MaxList, MinKey, static (ref WireReader source) => source.Key());

    public static void Hash(this WireWriter writer, ulong hash)
    {
        Span<byte> bytes = stackalloc byte[HashSize];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, hash);
        foreach (var octet in bytes)
            writer.Byte(octet);
    }

    public static ulong Hash(this ref WireReader reader)
    {
        var hash = 0UL;
        for (var i = 0; i < HashSize; i++)
            hash = (hash << 8) | reader.Byte();
        return hash;
    }

    private static void SeenClaim(this WireWriter writer, SeenClaim seenClaim)
    {
        writer.Vector(seenClaim.Origins);
        writer.Vector(seenClaim.Watermarks);
    }

    private static SeenClaim SeenClaim(this ref WireReader reader) => new(reader.Vector(), reader.Vector());

    /// <summary>Reads a key range. Rejects an empty or inverted one, in which nothing could be listed.</summary>
    private static KeyRange Range(this ref WireReader reader)
    {
        var range = new KeyRange(reader.KeyOrNone(), reader.KeyOrNone());
        return range.Through <= range.After ? throw new WireFormatException("a range of keys ends before it begins") : range;
    }

    private static void Keys(this WireWriter writer, ExchangeMessage step)
    {
        switch (step)
        {
            case ExchangeMessage.GetKeys get:
                writer.Byte((byte)StepKind.GetKeys);
                writer.Count(get.Level);
                writer.Numbers(get.Leaves);
                writer.KeyOrNone(get.Range.After);
                writer.KeyOrNone(get.Range.Through);
                writer.Count(get.Most);
                writer.Hashes(get.Marks);
                break;
            case ExchangeMessage.Listed listed:
                writer.Byte((byte)StepKind.Listed);
                writer.Count(listed.Entries.Count);
                foreach (var entry in listed.Entries)
                    writer.KeyHash(entry);
                writer.Numbers(listed.Missing);
                writer.KeyOrNone(listed.Through);
                break;
            case ExchangeMessage.Push push:
                writer.States(StepKind.Push, push.States);
                break;
            case ExchangeMessage.Pushed pushed:
                writer.States(StepKind.Pushed, pushed.Differing);
                writer.Keys(pushed.Rest);
                break;
            case ExchangeMessage.Pull pull:
                writer.Byte((byte)StepKind.Pull);
                writer.Keys(pull.Keys);
                break;
            case ExchangeMessage.Pulled pulled:
                writer.States(StepKind.Pulled, pulled.States);
                writer.Keys(pulled.Rest);
                break;
            case ExchangeMessage.Failed:
                writer.Byte((byte)StepKind.Failed);
                break;
            case ExchangeMessage.Complete:
                writer.Byte((byte)StepKind.Complete);
                break;
        }
    }

    private static void Keys(this WireWriter writer, IReadOnlyList<BucketKey> keys)
    {
        writer.Count(keys.Count);
        foreach (var key in keys)
            writer.Key(key);
    }

    private static void States(this WireWriter writer, StepKind kind, IReadOnlyList<KeyState> states)
    {
        writer.Byte((byte)kind);
        writer.KeyStates(states);
    }

    public static void KeyStates(this WireWriter writer, IReadOnlyList<KeyState> states)
    {
        writer.Count(states.Count);
        foreach (var entry in states)
        {
            writer.Key(entry.Key);
            writer.State(entry.Set);
        }
    }

    public static ImmutableArray<KeyState> KeyStates(this ref WireReader reader) => reader.List(
        WireLimits.MaxList, MinKey + 2, static (ref WireReader source) => new KeyState(source.Key(), source.State()));

    private static void Hashes(this WireWriter writer, IReadOnlyList<ulong> hashes)
    {
        writer.Count(hashes.Count);
        foreach (var hash in hashes)
            writer.Hash(hash);
    }

    private static ImmutableArray<ulong> Hashes(this ref WireReader reader) =>
        reader.List(WireLimits.MaxList, HashSize, static (ref WireReader source) => source.Hash());

    private static void Numbers(this WireWriter writer, IReadOnlyList<int> numbers)
    {
        writer.Count(numbers.Count);
        foreach (var number in numbers)
            writer.Count(number);
    }

    private static ImmutableArray<int> Numbers(this ref WireReader reader) =>
        reader.List(WireLimits.MaxList, 1, static (ref WireReader source) => source.Count(int.MaxValue));

    private enum StepKind : byte
    {
        Open = 1,
        Opened = 2,
        Declined = 3,
        GetSums = 4,
        Sums = 5,
        Push = 8,
        Pushed = 9,
        Pull = 10,
        Pulled = 11,
        Failed = 12,
        Complete = 13,
        GetKeys = 14,
        Listed = 15,
        OpenFill = 16,
    }
}
