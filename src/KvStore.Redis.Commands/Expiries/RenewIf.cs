namespace KvStore.Redis.Commands.Expiries;

/// <summary>
/// <c>KV.RENEWIF key prefix milliseconds</c>: PEXPIRE with GT, but only for a string that begins with the prefix. The cache uses
/// it so that it does not renew an entry that has replaced the one it read. Needs cluster version 7.
/// </summary>
internal sealed record RenewIf(ReadOnlyMemory<byte> Prefix, Expiry Expiry) : KeyCommand
{
    internal const string Name = "KV.RENEWIF";

    internal static readonly CommandTableEntry[] All = [CommandTableEntry.Internal(Name, 4, KeyPositions.One, Parse)];

    public override AccessMode Access => AccessMode.Updates;

    public static Invocation Of(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> prefix, long milliseconds) =>
        new(Name, [key, prefix, ArgumentParser.OfInteger(milliseconds)]);

    private protected override Decision Decide(KeyValue current, CommandContext at)
    {
        if (!Expiry.TryAt(at.Now, out var time)) return Decision.Only(CommandErrors.ExpireTime(Name));
        var postpones = current.ExpiresAt != 0 && time > current.ExpiresAt;
        return postpones && current.Bytes.Span.StartsWith(Prefix.Span)
            ? new Decision(new Change.Expire(time), Reply.One)
            : Decision.Only(Reply.Zero);
    }

    private static RenewIf Parse(Arguments arguments) =>
        new(arguments[1], new Expiry(ExpiryUnit.Milliseconds, arguments.Integer(2)));
}
