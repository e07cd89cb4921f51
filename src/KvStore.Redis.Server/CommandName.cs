using System.Text;

namespace KvStore.Redis.Server;

/// <summary>The name of a command, as it was sent and in upper case. Immutable.</summary>
internal sealed class CommandName
{
    /// <summary>Errors echo the name as it was sent, so its length is limited and control characters are replaced.</summary>
    private const int MaxLength = 128;

    /// <summary>The last name with each hash, shared by all connections. A race only creates a name twice.</summary>
    private static readonly CommandName?[] Recent = new CommandName?[256];

    private CommandName(string asSent)
    {
        AsSent = asSent;
        Upper = asSent.ToUpperInvariant();
    }

    public string AsSent { get; }

    public string Upper { get; }

    public static CommandName Of(ReadOnlySpan<byte> bytes)
    {
        bytes = bytes[..Math.Min(bytes.Length, MaxLength)];
        var hash = 0;
        foreach (var next in bytes) hash = (31 * hash) + next;
        ref var recent = ref Recent[(byte)hash];
        if (recent is { } known && Ascii.Equals(bytes, known.AsSent)) return known;
        return recent = new CommandName(string.Create(bytes.Length, bytes, static (chars, source) =>
        {
            for (var i = 0; i < chars.Length; i++) chars[i] = Printable(source[i]);
        }));
    }

    public static char Printable(byte b) => b is >= 32 and < 127 ? (char)b : '?';
}
