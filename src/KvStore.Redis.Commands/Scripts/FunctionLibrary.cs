using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace KvStore.Redis.Commands.Scripts;

/// <summary>A library of functions: its source, and what it registered when it was loaded. Immutable.</summary>
internal sealed record FunctionLibrary(string Name, ReadOnlyMemory<byte> Source, IReadOnlyList<FunctionLibrary.Member> Functions)
{
    /// <summary>A function. Its description is a byte string or nil.</summary>
    public sealed record Member(string Name, Reply Description, IReadOnlyList<string> Flags)
    {
        public bool NeverWrites => Flags.Contains("no-writes");
    }

    /// <summary>
    /// Runs each source to find the functions that it registers. All sources share the time budget of one script.
    /// </summary>
    public static bool TryLoad(
        IEnumerable<ReadOnlyMemory<byte>> sources, CommandContext at, out List<FunctionLibrary> libraries,
        [NotNullWhen(false)] out Reply.Error? wrong)
    {
        libraries = [];
        wrong = null;
        var noKeys = new KeyValues();
        foreach (var text in sources)
        {
            var registered = ScriptSource.Read(text, isLibrary: true, out var source)
                ?? new RunScript(source, default, [], [], true).Run(noKeys, at);
            if (Of(text, registered) is not { } library)
            {
                wrong = registered as Reply.Error ?? new Reply.Error("ERR", "No functions registered");
                return false;
            }
            libraries.Add(library);
        }
        return true;
    }

    /// <summary>
    /// Builds a library from redis.lua's list of each function's name, description and flags. Returns null for any other reply.
    /// </summary>
    internal static FunctionLibrary? Of(ReadOnlyMemory<byte> text, Reply registered)
    {
        if (ScriptSource.Read(text, isLibrary: true, out var source) is not null
            || registered is not Reply.List { Items: [_, ..] items })
            return null;
        var functions = new List<Member>();
        foreach (var item in items)
        {
            if (item is not Reply.List { Items: [Reply.Bytes name, var description, Reply.List flags] }) return null;
            functions.Add(new Member(
                TextOf(name), description as Reply.Bytes ?? Reply.None, [.. flags.Items.OfType<Reply.Bytes>().Select(TextOf)]));
        }
        return new FunctionLibrary(source.Library!, text, functions);
    }

    internal Reply Registered() => new Reply.List([.. Functions.Select(function =>
        new Reply.List([BytesOf(function.Name), function.Description, new Reply.List([.. function.Flags.Select(BytesOf)])]))]);

    private static string TextOf(Reply.Bytes bytes) => Encoding.UTF8.GetString(bytes.Value.Span);

    private static Reply.Bytes BytesOf(string text) => new(Encoding.UTF8.GetBytes(text));
}
