using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Transactions;

/// <summary>
/// The reservation of a transaction that a log decides: one evaluation of a part, with the states that its keys get if it
/// commits. Those states have their dots, so committing is a merge, and can be repeated. Immutable.
/// </summary>
internal sealed class PreparedPart
{
    private const byte Format = 1;

    /// <summary>The encoded result of each key; empty if the key stays as it is.</summary>
    private readonly ReadOnlyMemory<byte>[] _results;

    /// <summary>A commit needs the results twice. A race only decodes them twice.</summary>
    private List<KeyState>? _decoded;

    private StrongBox<RenameSet?>? _renames;

    private PreparedPart(Sibling version, ref FieldReader fields)
    {
        Version = version;
        Name = TransactionName.Read(ref fields);
        Round = (int)fields.Count(TransactionStep.LastRound);
        FirstDot = version.Dot with { Counter = fields.Number() };
        Bucket = fields.Bucket();
        BucketEpoch = fields.Epoch();
        var keys = new BucketKey[fields.Items()];
        _results = new ReadOnlyMemory<byte>[keys.Length];
        for (var i = 0; i < keys.Length; i++)
        {
            keys[i] = new BucketKey(Bucket, fields.Key());
            _results[i] = fields.Bytes();
        }
        fields.Require(keys.Length > 0 && FirstDot.Counter > 0);
        Keys = ImmutableCollectionsMarshal.AsImmutableArray(keys);
    }

    /// <summary>The version of the record that holds it. Its dot follows those of the results.</summary>
    public Sibling Version { get; }

    public TransactionName Name { get; }

    public int Round { get; }

    /// <summary>The lowest dot that it reserves.</summary>
    public Dot FirstDot { get; }

    public BucketName Bucket { get; }

    /// <summary>The bucket's creation epoch. Emptying the bucket voids the part.</summary>
    public RingEpoch BucketEpoch { get; }

    /// <summary>The reserved keys. The part is routed by the first.</summary>
    public ImmutableArray<BucketKey> Keys { get; }

    public ulong Stamp => StampOf(Version.Dot);

    /// <summary>The large objects that it renames; null if there are none.</summary>
    public RenameSet? Renames => (_renames ??= new StrongBox<RenameSet?>(RenameSet.In(Results()))).Value;

    public bool ChangesAnyKey => Array.Exists(_results, static result => !result.IsEmpty);

    public static ulong StampOf(Dot ofRecord) => Mix64.Fold(0, ofRecord);

    /// <summary>Returns the value of a record. The result of an unchanged key is <see cref="SiblingSet.Empty"/>.</summary>
    public static ReadOnlyMemory<byte> Encode(TransactionStep step, ulong firstCounter, ReadOnlySpan<KeyState> results)
    {
        var fields = new FieldBuffer(capacity: 256);
        fields.Number(Format);
        step.Name.Write(fields);
        fields.Count(step.Round);
        fields.Number(firstCounter);
        fields.Bucket(results[0].Key.Bucket);
        fields.Epoch(step.BucketEpoch);
        fields.Count(results.Length);
        foreach (var (key, result) in results)
        {
            var bytes = result.IsEmpty ? [] : new byte[SiblingSetCodec.MaxSize(result)];
            fields.Bytes(key.Key.Span);
            fields.Bytes(bytes.AsSpan(0, result.IsEmpty ? 0 : SiblingSetCodec.Write(bytes, result)));
        }

        return fields.Written;
    }

    /// <summary>Returns null if the version holds no valid part.</summary>
    public static PreparedPart? Of(Sibling version)
    {
        var fields = new FieldReader(version.Value);
        if (fields.Number() != Format) return null;
        var part = new PreparedPart(version, ref fields);
        return fields.IsDone ? part : null;
    }

    /// <summary>Returns the parts in the state of a record, which normally has one.</summary>
    public static List<PreparedPart> In(SiblingSet record) => [.. record.Siblings.ToArray().Select(Of).OfType<PreparedPart>()];

    public bool IsValidIn(BucketDefinition? bucket) => bucket?.CreatedAt == BucketEpoch;

    /// <summary>Returns the states of the changed keys. That of a large object is a digest with its change.</summary>
    public IReadOnlyList<KeyState> Results() => _decoded ??= DecodeResults();

    /// <summary>Lowers a claim to have seen events, so that it covers none of the part's dots.</summary>
    public VersionVector Limit(VersionVector seen) => !seen.Covers(FirstDot)
        ? seen
        : seen.Without(FirstDot.Incarnation).With(FirstDot with { Counter = FirstDot.Counter - 1 });

    public override string ToString() => $"{Name.Id} round {Round}, stamp {Stamp}, from {FirstDot}: {string.Join(' ', Keys)}";

    private List<KeyState> DecodeResults()
    {
        var states = new List<KeyState>(_results.Length);
        for (var i = 0; i < _results.Length; i++)
        {
            if (SiblingSetCodec.TryRead(_results[i], out var state)) states.Add(new KeyState(Keys[i], state));
        }

        return states;
    }
}
