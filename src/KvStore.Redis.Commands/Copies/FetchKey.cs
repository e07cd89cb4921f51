using KvStore.Core.Binary;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Copies;

/// <summary>
/// <c>KV.FETCH key [pages | SIBLINGS]</c>: returns the fields of a <see cref="KeyCopy"/>, with its first pages or the requested
/// ones. From cluster version 7, <c>SIBLINGS</c> also asks for the earlier siblings of a string.
/// </summary>
internal sealed record FetchKey(PageRequest? Pages) : KeyCommand
{
    /// <summary>
    /// The expiry time of an absent key with <see cref="KeyValue.HasHiddenValue"/>. Earlier releases ignore that field of an
    /// absent key, whereas they would take a new field for a page.
    /// </summary>
    public const long HiddenValueMarker = 1;

    /// <summary>The same for <see cref="KeyValue.HasExpiredValue"/>.</summary>
    public const long ExpiredValueMarker = 2;

    private const string Name = "KV.FETCH";

    internal static readonly CommandTableEntry[] All = [CommandTableEntry.Internal(Name, -2, KeyPositions.One, Parse)];

    /// <summary>The argument that asks for the earlier siblings. It is not a valid <see cref="PageRequest"/>.</summary>
    public static ReadOnlyMemory<byte> Siblings { get; } = "SIBLINGS"u8.ToArray();

    public bool WithSiblings { get; private init; }

    public override AccessMode Access => AccessMode.Reads;

    public override bool ReadsMembers => true;

    /// <summary>Returns the first fetch of a key.</summary>
    public static Invocation Of(ReadOnlyMemory<byte> key, bool withSiblings) => new(Name, withSiblings ? [key, Siblings] : [key]);

    public static Invocation Of(ReadOnlyMemory<byte> key, PageRequest pages) => new(Name, [key, pages.Encode()]);

    private static FetchKey Parse(Arguments arguments)
    {
        var withSiblings = arguments.Count > 1 && arguments[1].Span.SequenceEqual(Siblings.Span);
        var pages = arguments.Count == 1 || withSiblings ? null : PageRequest.Parse(arguments[1]);
        return new FetchKey(pages) { WithSiblings = withSiblings };
    }

    private static long ExpiryFieldOf(KeyValue current) => current switch
    {
        { HasHiddenValue: true } => HiddenValueMarker,
        { HasExpiredValue: true } => ExpiredValueMarker,
        _ => current.ExpiresAt,
    };

    private protected override Decision Decide(KeyValue current, CommandContext at)
    {
        var fields = new FieldBuffer();
        fields.Number(WatchedKey.Of(key: default, current).Mark);
        fields.Flag(current.Exists);
        fields.Count(at.ExpiryTime);
        fields.Number(at.IsolatedWriter);
        fields.Count(ExpiryFieldOf(current));
        fields.Count((int)current.Type);
        fields.Bytes(current.Bytes.Span);
        if (WithSiblings) current.Earlier?.Write(fields);
        if (current.Members is not { } members) return Decision.Only(new Reply.Bytes(fields.Written));
        var selection = new CopyPageWriter(members, fields, at.Work ?? new WorkBudget());
        fields.Count(members.Bytes);
        fields.Count(members.Cells.LatestExpiry);
        foreach (var root in PageAddress.TreesOf(members.Type).Select(selection.RootAt))
        {
            fields.Count(root.Height);
            fields.Count(root.Count);
        }
        try
        {
            if (Pages is null) selection.WriteFirst();
            else selection.Write(Pages);
            return Decision.Only(new Reply.Bytes(fields.Written));
        }
        catch (RefusedException refused)
        {
            return Decision.Only(refused.Error);
        }
    }
}
