using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Copies;

/// <summary>
/// <c>KV.PATCH key change [event]</c>: repeats at a key's leader what commands have done to its <see cref="KeyCopy"/>. It carries
/// only the members that were written or removed. Increments and new expiries keep their form, so they merge as usual.
/// </summary>
internal sealed record PatchKey(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Encoded) : MultiKeyCommand
{
    public const string Name = "KV.PATCH";

    internal static readonly CommandTableEntry[] All =
        [CommandTableEntry.Internal(Name, -3, KeyPositions.One, arguments => new PatchKey(arguments[0], arguments[1]))];

    private static readonly Reply.Error Damaged = new("ERR", "the change is damaged; nothing was changed");

    /// <summary>The numbers are sent between nodes.</summary>
    private enum Kind
    {
        Delete = 0,
        Expire = 1,
        Value = 2,
        Edit = 3,
        Replace = 4,
        Rebuild = 5,
    }

    public override IReadOnlyList<ReadOnlyMemory<byte>> Keys => [Key];

    public override bool MayStoreValue => Encoded.Span is not [(byte)Kind.Delete or (byte)Kind.Expire, ..];

    /// <summary>
    /// Whether a transaction only repeats the result of a <see cref="CopyEvaluation"/>. The patches of MOVE and COPY name an
    /// event, and those of an evaluation do not.
    /// </summary>
    public static bool AreAllOfEvaluation(ParsedCommand command) =>
        command is Transaction part
        && part.Commands.All(step => step.Command is PatchKey && step.Invocation.Arguments.Count == 2);

    /// <summary>Returns the approximate size of a change, without reading a page.</summary>
    public static long SizeOf(KeyValue before, KeyValue after) => KindOf(before, after) switch
    {
        Kind.Delete or Kind.Expire => 0,
        Kind.Value => after.Bytes.Length + (after.Earlier?.Bytes ?? 0),
        Kind.Edit => after.Members!.TouchedBytes,
        _ => after.Members!.Bytes,
    };

    /// <exception cref="MissingPageException">The new members are on pages that have not been fetched.</exception>
    public static Invocation Of(ReadOnlyMemory<byte> key, KeyValue before, KeyValue after)
    {
        var kind = KindOf(before, after);
        var fields = Begin(kind, after.Type, after.ExpiresAt);
        if (kind == Kind.Value) WriteValue(fields, after);
        else if (kind == Kind.Edit) WriteEdits(fields, EditsOf(after.Members!));
        else if (kind is Kind.Replace or Kind.Rebuild) fields.Bytes(MembersCodec.Encode(after.Members!));
        return new Invocation(Name, [key, fields.Written]);
    }

    /// <summary>Returns a patch that gives a collection this value's expiry, and writes or removes these members.</summary>
    public static Invocation OfEdits(
        ReadOnlyMemory<byte> key, KeyValue value, IEnumerable<(ReadOnlyMemory<byte> Name, Member? Member)> edits)
    {
        var fields = Begin(Kind.Edit, value.Type, value.ExpiresAt);
        WriteEdits(fields, edits);
        return new Invocation(Name, [key, fields.Written]);
    }

    /// <summary>Returns a patch that deletes a key, and publishes a keyspace event of this name.</summary>
    public static Invocation Deletion(ReadOnlyMemory<byte> key, ReadOnlySpan<byte> keyEvent) =>
        new(Name, [.. Of(key, KeyValue.Nothing, KeyValue.Nothing).Arguments, keyEvent.ToArray()]);

    /// <summary>
    /// Returns a patch that follows the one for this value, and exempts it from the default time to live. It changes no content.
    /// </summary>
    public static Invocation Persist(ReadOnlyMemory<byte> key, KeyValue value) => Persist(key, value.Type, value.ExpiresAt);

    /// <summary>
    /// Returns the <see cref="Persist(ReadOnlyMemory{byte}, KeyValue)"/> for an encoded change that creates a key without an
    /// expiry, or null. A change with siblings carries the exemption itself.
    /// </summary>
    public static Invocation? ExemptionOf(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> change)
    {
        var fields = new FieldReader(change);
        var kind = (Kind)fields.Count((long)Kind.Rebuild);
        var expiresAt = fields.Time();
        var type = (ObjectType)fields.Count((long)ObjectTypes.Last);
        var hasSiblings =
            kind == Kind.Value && ReadValue(ref fields, expiresAt, exists: false) is [Change.Put { Earlier: not null }];
        if (expiresAt != 0 || hasSiblings) return null;
        return Persist(key, type, expiresAt);
    }

    public override Reply Run(KeyValues keys, CommandContext at)
    {
        var fields = new FieldReader(Encoded);
        var kind = (Kind)fields.Count((long)Kind.Rebuild);
        var expiresAt = fields.Time();
        var type = (ObjectType)fields.Count((long)ObjectTypes.Last);
        var current = keys.Find(Key, at.ExpiryTime);
        fields.Require(kind is not (Kind.Expire or Kind.Edit or Kind.Rebuild) || (current.Exists && current.Type == type));
        if (!fields.Require((kind >= Kind.Edit) == (type != ObjectType.Bytes))) return Damaged;
        Change[] changes = kind switch
        {
            Kind.Delete => [Change.Deletion],
            Kind.Expire => [new Change.Expire(expiresAt)],
            Kind.Value => ReadValue(ref fields, expiresAt, current.Exists),
            Kind.Edit =>
                [new Change.PutMembers(ReadEdits(ref fields, current.Members!, at.Now), expiresAt) { IsPermanent = true }],
            _ when MembersCodec.TryDecode(type, fields.Bytes(), out var all) =>
                [new Change.PutMembers(kind == Kind.Rebuild ? current.Members!.RebuiltAs(all) : all, expiresAt)],
            _ => [],
        };
        if (!fields.IsDone || changes.Length == 0) return Damaged;
        foreach (var change in changes) keys.Apply(Key, change);
        return Reply.Ok;
    }

    private static Invocation Persist(ReadOnlyMemory<byte> key, ObjectType type, long expiresAt) =>
        new(Name, [key, Begin(type == ObjectType.Bytes ? Kind.Expire : Kind.Edit, type, expiresAt).Written]);

    private static FieldBuffer Begin(Kind kind, ObjectType type, long expiresAt)
    {
        var fields = new FieldBuffer();
        fields.Count((int)kind);
        fields.Count(expiresAt);
        fields.Count((int)type);
        return fields;
    }

    private static Kind KindOf(KeyValue before, KeyValue after) =>
        !after.Exists ? Kind.Delete
        : after.Members is not { } members ? (after.History == default ? Kind.Expire : Kind.Value)
        : members.Origin is null || members.Origin != before.Members?.Origin ? Kind.Replace
        : members.IsRebuilt ? Kind.Rebuild
        : Kind.Edit;

    private static void WriteValue(FieldBuffer fields, KeyValue after)
    {
        var added = after.History.Added is { } sum && sum == (long)sum ? (long)sum : default(long?);
        fields.Bytes(after.Bytes.Span);
        fields.Flag(after.History.IsReplaced);
        fields.Flag(added is not null);
        fields.Count(added ?? 0);
        if (after.Earlier is not { } earlier) return;
        fields.Flag(after.IsPermanent);
        earlier.Write(fields);
    }

    private static Change[] ReadValue(ref FieldReader fields, long expiresAt, bool exists)
    {
        var put = new Change.Put(fields.Bytes(), expiresAt);
        var isReplaced = fields.Flag();
        var isIncremented = fields.Flag();
        var added = (long)fields.Number();
        if (isIncremented) return [isReplaced || !exists ? put : new Change.Expire(expiresAt), put with { Added = added }];
        if (fields.IsDone) return [put];
        return [put with { IsPermanent = fields.Flag(), Earlier = EarlierSiblings.Read(ref fields) }];
    }

    private static IEnumerable<(ReadOnlyMemory<byte> Name, Member? Member)> EditsOf(Members members) =>
        members.Touched.Distinct(BytesComparer.Instance).Reverse().Select(name => (name, members.Find(name.Span)));

    private static void WriteEdits(FieldBuffer fields, IEnumerable<(ReadOnlyMemory<byte> Name, Member? Member)> edits)
    {
        foreach (var (name, found) in edits)
        {
            fields.Bytes(name.Span);
            fields.Flag(found is not null);
            if (found is not { } member) continue;
            fields.Bytes(member.Value.Span);
            fields.Count(member.ExpiresAt);
        }
    }

    private static Members ReadEdits(ref FieldReader fields, Members members, long now)
    {
        while (fields is { IsValid: true, IsDone: false })
        {
            var name = fields.Bytes();
            if (!fields.Flag())
            {
                members = members.Without(name);
                continue;
            }
            var member = new Member(name, fields.Bytes()) { ExpiresAt = fields.Time() };
            if (!fields.Require(member.Fits(members.Type))) break;
            var isNewExpiry = (member.ExpiresAt != 0 || members.Expiring > 0) && members.Find(name.Span) is { } old
                && old.ExpiresAt != member.ExpiresAt && !old.IsExpiredAt(now) && old.Value.Span.SequenceEqual(member.Value.Span);
            members = isNewExpiry ? members.WithExpiry(name, member.ExpiresAt, now) : members.With(member);
        }
        return members;
    }
}
