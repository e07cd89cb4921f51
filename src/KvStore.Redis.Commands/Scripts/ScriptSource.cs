using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using KvStore.Redis.Commands.Scripts.Lua;

namespace KvStore.Redis.Commands.Scripts;

/// <summary>
/// The source of a script or function library, with its parsed shebang line: <c>#!lua flags=no-writes</c>, <c>#!lua
/// name=locks</c>.
/// </summary>
/// <param name="Text">The full source.</param>
internal sealed record ScriptSource(ReadOnlyMemory<byte> Text)
{
    /// <summary>The library's name; null for a script.</summary>
    internal string? Library { get; private init; }

    internal bool NeverWrites { get; private init; }

    internal bool AllowsOom { get; private init; }

    internal int HeadLength { get; private init; }

    internal ReadOnlySpan<byte> Body => Text.Span[HeadLength..];

    /// <summary>Returns the digest that identifies a script in EVALSHA.</summary>
    [SuppressMessage("Security", "CA5350", Justification = "Redis's protocol says SHA-1.")]
    public static string DigestOf(ReadOnlySpan<byte> text) => Convert.ToHexStringLower(SHA1.HashData(text));

    /// <summary>Returns the error that prevents a script from running, or null.</summary>
    public static Reply.Error? Check(ReadOnlyMemory<byte> text) =>
        Read(text, isLibrary: false, out var source) ?? LuaVmPool.Missing
        ?? LuaVmPool.Use(machine => machine.Compile(source, out _));

    internal static Reply.Error? Read(ReadOnlyMemory<byte> text, bool isLibrary, out ScriptSource source)
    {
        source = new ScriptSource(text);
        if (text.Length > ScriptLimits.SourceBytes)
            return Wrong(
                $"the script has {text.Length} bytes, and the limit is {ScriptLimits.SourceBytes}; "
                + "nothing was done, pass data as arguments");
        if (!text.Span.StartsWith("#!"u8)) return isLibrary ? Wrong("Missing library metadata") : null;
        source = source with { HeadLength = text.Span.IndexOf((byte)'\n') };
        if (source.HeadLength < 0) return Wrong(isLibrary ? "Invalid library metadata" : "Invalid script shebang");
        var words = Encoding.UTF8.GetString(text.Span[..source.HeadLength])
            .Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
        return isLibrary ? ReadName(words, ref source) : ReadFlags(words, ref source);
    }

    private static Reply.Error? ReadFlags(string[] words, ref ScriptSource source)
    {
        if (words[0] != "#!lua") return Wrong($"Unexpected engine in script shebang: {words[0]}");
        foreach (var word in words.Skip(1))
        {
            if (word.Split('=', 2) is not ["flags", var flags]) return Wrong($"Unknown lua shebang option: {word}");
            foreach (var flag in flags.Split(',', StringSplitOptions.RemoveEmptyEntries))
            {
                if (flag == "no-writes") source = source with { NeverWrites = true };
                else if (flag == "allow-oom") source = source with { AllowsOom = true };
                else if (flag is not ("allow-stale" or "no-cluster" or "allow-cross-slot-keys"))
                    return Wrong($"Unexpected flag in script shebang: {flag}");
            }
        }
        return null;
    }

    private static Reply.Error? ReadName(string[] words, ref ScriptSource source)
    {
        foreach (var word in words.Skip(1))
        {
            if (!word.StartsWith("name=", StringComparison.OrdinalIgnoreCase))
                return Wrong($"Invalid metadata value given: {word}");
            if (source.Library is not null) return Wrong("Invalid metadata value, name argument was given multiple times");
            source = source with { Library = word["name=".Length..].Trim('"', '\'') };
        }
        if (source.Library is not { } name) return Wrong("Library name was not given");
        if (name.Length == 0 || !name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_'))
            return Wrong(
                "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long");
        return words[0].Equals("#!lua", StringComparison.OrdinalIgnoreCase) ? null : Wrong($"Engine '{words[0][2..]}' not found");
    }

    private static Reply.Error Wrong(string text) => new("ERR", text);
}
