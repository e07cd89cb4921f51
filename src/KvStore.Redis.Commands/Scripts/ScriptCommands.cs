using System.Text;

namespace KvStore.Redis.Commands.Scripts;

/// <summary>
/// The self-contained script commands that are sent to the leader: <c>EVAL source numkeys key... argument...</c> and <c>FCALL
/// function numkeys key... argument... library</c>, to which the listener has appended the library's source.
/// </summary>
internal static class ScriptCommands
{
    /// <summary><c>KV.READS command argument...</c>: see <see cref="RunScript.ListsReads"/>. Needs cluster version 7.</summary>
    public const string WithReadsName = "KV.READS";

    public static readonly Reply.Error MayWrite = new("ERR", "Can not execute a script with write flag using *_ro command.");

    internal static readonly CommandTableEntry[] All =
    [
        CommandTableEntry.Internal("EVAL", -3, KeyPositions.None,
            arguments => Parse(arguments, isLibrary: false, onlyReads: false)),
        CommandTableEntry.Internal("EVAL_RO", -3, KeyPositions.None,
            arguments => Parse(arguments, isLibrary: false, onlyReads: true)),
        CommandTableEntry.Internal("FCALL", -4, KeyPositions.None,
            arguments => Parse(arguments, isLibrary: true, onlyReads: false)),
        CommandTableEntry.Internal("FCALL_RO", -4, KeyPositions.None,
            arguments => Parse(arguments, isLibrary: true, onlyReads: true)),
        CommandTableEntry.Internal(WithReadsName, -4, KeyPositions.None, ParseWithReads),
    ];

    /// <summary>Returns the form of a script command that also lists the undeclared keys that it reads.</summary>
    public static Invocation WithReads(Invocation script) =>
        new(WithReadsName, [Encoding.ASCII.GetBytes(script.Name), .. script.Arguments]);

    private static RunScript ParseWithReads(Arguments arguments)
    {
        var inner = new Invocation(arguments.Option(0), [.. arguments.From(1)]);
        if (inner.Name is not ("EVAL" or "EVAL_RO" or "FCALL" or "FCALL_RO")) throw RefusedException.Syntax();
        if (!CommandTable.TryParse(inner, out var command, out var wrong)) throw new RefusedException(wrong);
        return (RunScript)command with { ListsReads = true };
    }

    private static RunScript Parse(Arguments arguments, bool isLibrary, bool onlyReads)
    {
        ReadOnlyMemory<byte>[] given = [.. arguments.From(2).Take(arguments.Count - (isLibrary ? 3 : 2))];
        var keys = isLibrary ? arguments.AtLeast(1, long.MinValue, "Bad number of keys provided") : arguments.Integer(1);
        if (keys > given.Length) throw new RefusedException("Number of keys can't be greater than number of args");
        if (keys < 0) throw new RefusedException("Number of keys can't be negative");
        if (ScriptSource.Read(isLibrary ? arguments[^1] : arguments[0], isLibrary, out var source) is { } wrong)
            throw new RefusedException(wrong);
        if (onlyReads && source is { Library: null, HeadLength: > 0, NeverWrites: false }) throw new RefusedException(MayWrite);
        return new RunScript(
            source, isLibrary ? arguments[0] : default, given[..(int)keys], given[(int)keys..], onlyReads || source.NeverWrites);
    }
}
