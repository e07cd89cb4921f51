using System.Text;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>Names a Redis key in a message, also one that is binary, empty or too long to be stored.</summary>
internal static class KeyNames
{
    /// <summary>
    /// MIGRATE reads 1,023 bytes of a reply, and would take the rest of a longer error for the reply to the next key.
    /// </summary>
    private const int ShownBytes = 128;

    /// <summary>Returns the name in quotes, with bytes other than printable ASCII escaped as redis-cli does.</summary>
    public static string Quote(ReadOnlySpan<byte> key)
    {
        var text = new StringBuilder("'");
        foreach (var next in key[..Math.Min(key.Length, ShownBytes)])
        {
            if (next is >= 32 and < 127 and not (byte)'\\') text.Append((char)next);
            else text.Append(@"\x").Append(Convert.ToHexStringLower([next]));
        }
        return text.Append(key.Length > ShownBytes ? "...'" : "'").ToString();
    }
}
