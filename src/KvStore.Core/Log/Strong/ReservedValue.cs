using KvStore.Core.Binary;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Rows;

namespace KvStore.Core.Strong;

/// <summary>What a strong key becomes if the transaction that has reserved it commits. Immutable.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The new value, without its members.</param>
/// <param name="Type">Its type.</param>
/// <param name="IsDelta">Whether the key's other members stay, so that a large object is not copied.</param>
/// <param name="Written">The members to write, in name order.</param>
/// <param name="Removed">The names of the members to remove.</param>
internal sealed record ReservedValue(
    Key Key, StrongValue Value, ObjectType Type, bool IsDelta, List<Member> Written, List<ReadOnlyMemory<byte>> Removed)
{
    /// <summary>The form of a delta with <see cref="Cuts"/>. A whole value is 0, and any other delta 1.</summary>
    private const int DeltaWithCuts = 2;

    /// <summary>The form of a delta with a <see cref="Source"/>, which precedes the members, and with cuts.</summary>
    private const int DeltaOfSource = 3;

    /// <summary>The key whose large object it takes over by a rename, and to which the delta applies; null for its own.</summary>
    public Key? Source { get; init; }

    /// <summary>The ranges to remove before any member is written.</summary>
    public List<CellSpan> Cuts { get; } = [];

    /// <summary>A large object must derive from the key's own, or be renamed: see <see cref="StrongKey.Detached"/>.</summary>
    public static ReservedValue Of(Key key, StrongValue value)
    {
        if (!value.Exists) value = new StrongValue(value.Version, Exists: false);
        var isDelta = value.Members is { Cells.IsLarge: true };
        var result = new ReservedValue(key, value with { Members = null }, value.Type, isDelta, [], []);
        if (value.Members is not { } members) return result;
        if (!isDelta) return result with { Written = [.. members.From(0)] };
        result.Cuts.AddRange(members.Cuts);
        foreach (var name in new SortedSet<byte[]>(members.Touched.Select(touched => touched.ToArray()), KeyOrder.Instance))
        {
            if (members.Find(name) is { } member) result.Written.Add(member);
            else result.Removed.Add(name);
        }
        return result;
    }

    public static ReservedValue Read(ref FieldReader fields)
    {
        var key = fields.Key();
        var value = new StrongValue(fields.Number(), fields.Flag(), fields.Bytes(), fields.Time())
        {
            RestoreMark = new RequestId(fields.Number(), fields.Number()),
        };
        var type = (ObjectType)fields.Count((int)ObjectTypes.Last);
        var form = fields.Count(DeltaOfSource);
        var source = form == DeltaOfSource ? fields.Key() : default(Key?);
        var result = new ReservedValue(key, value, type, IsDelta: form > 0, [], []) { Source = source };
        for (var left = fields.Items(); left > 0; left--)
        {
            var member = new Member(fields.Bytes(), fields.Bytes()) { ExpiresAt = fields.Time() };
            fields.Require(member.Fits(result.Type)
                && (result.Written.Count == 0 || result.Written[^1].Name.Span.SequenceCompareTo(member.Name.Span) < 0));
            result.Written.Add(member);
        }
        for (var left = fields.Items(); left > 0; left--) result.Removed.Add(fields.Bytes());
        if (form < DeltaWithCuts) return result;
        for (var left = fields.Items(); left > 0; left--) result.Cuts.Add(new CellSpan(fields.Bytes(), fields.Bytes()));
        fields.Require(result.Cuts.Count == 0 || type.HasRanges());
        return result;
    }

    /// <summary>Returns the new value. It may read pages.</summary>
    /// <param name="stored">The value that the reservation has kept unchanged, at the <see cref="Source"/> if it has one.</param>
    public StrongValue ApplyTo(in StrongValue stored)
    {
        if (Type == ObjectType.Bytes) return Value;
        if (!IsDelta) return Value with { Members = Members.OfSorted(Type, Written) };
        // Only a rewind can have lost the object.
        var members = stored.Type == Type ? stored.Members! : Members.Empty(Type);
        foreach (var range in Cuts) members = members.Without(range);
        foreach (var member in Written) members = members.With(member);
        foreach (var name in Removed) members = members.Without(name);
        return members.Count > 0 ? Value with { Members = members } : new StrongValue(Value.Version, Exists: false);
    }

    public void Write(FieldBuffer fields)
    {
        fields.Bytes(Key.Span);
        fields.Number(Value.Version);
        fields.Flag(Value.Exists);
        fields.Bytes(Value.Bytes.Span);
        fields.Count(Value.ExpiresAt);
        fields.Number(Value.RestoreMark.Session);
        fields.Number(Value.RestoreMark.Sequence);
        fields.Count((int)Type);
        if (Source is { } source)
        {
            fields.Count(DeltaOfSource);
            fields.Bytes(source.Span);
        }
        else if (Cuts.Count > 0) fields.Count(DeltaWithCuts);
        else fields.Flag(IsDelta);
        fields.Count(Written.Count);
        foreach (var member in Written)
        {
            fields.Bytes(member.Name.Span);
            fields.Bytes(member.Value.Span);
            fields.Count(member.ExpiresAt);
        }
        fields.Count(Removed.Count);
        foreach (var name in Removed) fields.Bytes(name.Span);
        if (Cuts.Count == 0 && Source is null) return;
        fields.Count(Cuts.Count);
        foreach (var (first, last) in Cuts)
        {
            fields.Bytes(first.Span);
            fields.Bytes(last.Span);
        }
    }
}
