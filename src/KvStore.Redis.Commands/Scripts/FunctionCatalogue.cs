using System.Buffers;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Commands.Scripts;

/// <summary>
/// All function libraries. Encoded as a reply: a list with one pair per library, its source and its registered functions.
/// Immutable.
/// <para>Invariant: library names are unique, and function names are unique ignoring case.</para>
/// </summary>
internal sealed class FunctionCatalogue
{
    public static readonly FunctionCatalogue Empty = new();

    private readonly SortedDictionary<string, FunctionLibrary> _libraries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (FunctionLibrary, FunctionLibrary.Member)> _functions =
        new(StringComparer.OrdinalIgnoreCase);

    private FunctionCatalogue()
    {
    }

    /// <summary>The libraries, sorted by name.</summary>
    public IReadOnlyCollection<FunctionLibrary> Libraries => _libraries.Values;

    public (FunctionLibrary Library, FunctionLibrary.Member Function)? Find(string name) =>
        _functions.TryGetValue(name, out var found) ? found : null;

    /// <summary>Builds a catalogue. Returns an error for a duplicate name, or null on success.</summary>
    public static Reply.Error? Make(IEnumerable<FunctionLibrary> libraries, out FunctionCatalogue made)
    {
        made = new FunctionCatalogue();
        foreach (var library in libraries)
        {
            if (!made._libraries.TryAdd(library.Name, library))
                return new Reply.Error("ERR", $"Library '{library.Name}' already exists");
            foreach (var function in library.Functions)
            {
                if (!made._functions.TryAdd(function.Name, (library, function)))
                    return new Reply.Error("ERR", $"Function {function.Name} already exists");
            }
        }
        return null;
    }

    /// <summary>Decodes a catalogue. Returns null if the bytes are invalid.</summary>
    public static FunctionCatalogue? Read(ReadOnlyMemory<byte> bytes)
    {
        if (!ReplyCodec.TryRead(bytes, out var reply) || reply is not Reply.List { Items: var items }) return null;
        var libraries = items
            .Select(item => item is Reply.List { Items: [Reply.Bytes source, var registered] }
                ? FunctionLibrary.Of(source.Value, registered)
                : null)
            .OfType<FunctionLibrary>().ToList();
        return libraries.Count == items.Count && Make(libraries, out var made) is null ? made : null;
    }

    public ReadOnlyMemory<byte> ToBytes()
    {
        var bytes = new ArrayBufferWriter<byte>();
        ReplyCodec.Write(
            bytes,
            new Reply.List(
                [.. Libraries.Select(library => new Reply.List([new Reply.Bytes(library.Source), library.Registered()]))]));
        return bytes.WrittenMemory;
    }
}
