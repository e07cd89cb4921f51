using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;

namespace KvStore.Redis.Commands.Keys;

/// <summary>The options of SCAN.</summary>
/// <param name="From">The cursor.</param>
/// <param name="Count">The approximate number of keys to return.</param>
/// <param name="Pattern">The pattern to match; null for all keys.</param>
/// <param name="Only">The type to match; null for all types.</param>
/// <param name="IsOfOtherType">Whether the requested type is unsupported, so that no key matches.</param>
internal readonly record struct ScanOptions(
    ScanPosition From, int Count, ReadOnlyMemory<byte>? Pattern, ObjectType? Only, bool IsOfOtherType)
{
    private const int DefaultCount = 10;

    /// <summary>A larger COUNT is reduced to this.</summary>
    private const int MaxCount = 10_000;

    public static bool TryParse(
        IReadOnlyList<ReadOnlyMemory<byte>> arguments, out ScanOptions options, [NotNullWhen(false)] out Reply.Error? error)
    {
        try
        {
            options = Parse(new Arguments(new Invocation("SCAN", arguments)));
            error = null;
            return true;
        }
        catch (RefusedException refused)
        {
            options = default;
            error = refused.Error;
            return false;
        }
    }

    private static ScanOptions Parse(Arguments arguments)
    {
        var cursor = arguments[0].Span;
        var isNumber = Utf8Parser.TryParse(cursor, out ulong from, out var used) && used == cursor.Length;
        if (!isNumber || from > ScanPosition.MaxValue) throw new RefusedException("invalid cursor");
        var options = new ScanOptions(new ScanPosition(from), DefaultCount, Pattern: null, Only: null, IsOfOtherType: false);
        for (var i = 1; i < arguments.Count; i += 2)
        {
            options = arguments.Option(i) switch
            {
                "COUNT" => options.WithCount(arguments.Integer(i + 1)),
                "MATCH" => options.WithPattern(arguments[i + 1]),
                "TYPE" => options.WithType(arguments.Option(i + 1).ToLowerInvariant()),
                _ => throw RefusedException.Syntax(),
            };
        }
        return options;
    }

    private ScanOptions WithCount(long count) =>
        count < 1 ? throw RefusedException.Syntax() : this with { Count = (int)Math.Min(count, MaxCount) };

    private ScanOptions WithPattern(ReadOnlyMemory<byte> pattern) => pattern.Length > GlobPattern.MaxBytes
        ? throw new RefusedException(CommandErrors.PatternTooLong)
        : this with { Pattern = pattern };

    private ScanOptions WithType(string name)
    {
        var only = Enum.GetValues<ObjectType>().Cast<ObjectType?>().FirstOrDefault(type => type?.Name() == name);
        return this with { Only = only, IsOfOtherType = only is null };
    }
}
