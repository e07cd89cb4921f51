using System.Globalization;
using System.Text;
using System.Text.Unicode;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Client;

/// <summary>The reply to a Redis command, as version 2 of Redis's protocol has it: null, a value, or a list. Immutable.</summary>
public sealed class KvReply
{
    private readonly KvValue? _value;
    private readonly IReadOnlyList<KvReply>? _items;

    /// <summary>Creates a reply with a value, for a mock.</summary>
    public KvReply(KvValue value) => _value = value;

    /// <summary>Creates a reply with a list, for a mock.</summary>
    public KvReply(IEnumerable<KvReply> items) => _items = [.. items];

    private KvReply()
    {
    }

    /// <summary>The null reply.</summary>
    public static KvReply Null { get; } = new();

    /// <summary>Whether this is the null reply, as for a missing key.</summary>
    public bool IsNull => _value is null && _items is null;

    /// <summary>Whether this is a list.</summary>
    public bool IsList => _items is not null;

    /// <summary>Whether this is an error that a script has put into a list. <see cref="AsText"/> returns its message.</summary>
    public bool IsError { get; private init; }

    /// <summary>Returns a value's bytes, or null for the null reply. A number has its digits.</summary>
    /// <exception cref="InvalidOperationException">The reply is a list.</exception>
    public byte[]? AsBytes() => ValueOrNull()?.Bytes.ToArray();

    /// <summary>Returns a value decoded as UTF-8, or null for the null reply.</summary>
    /// <exception cref="InvalidOperationException">The reply is a list, or is not UTF-8 text.</exception>
    public string? AsText()
    {
        // With replacement characters, different values would become equal.
        if (ValueOrNull() is not { } value) return null;
        return Utf8.IsValid(value.Bytes.Span) ? value.Text : throw Unexpected("UTF-8 text");
    }

    /// <summary>Returns an integer, or the integer in a value.</summary>
    /// <exception cref="InvalidOperationException">The reply is anything else.</exception>
    public long AsInt64() => long.TryParse(AsText(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
        ? number
        : throw Unexpected("an integer");

    /// <summary>Returns a number, such as a score.</summary>
    /// <exception cref="InvalidOperationException">The reply is anything else.</exception>
    public double AsDouble() => ObjectCalls.ScoreOf(AsText() ?? "") ?? throw Unexpected("a number");

    /// <summary>Returns the items of a list, or none for the null reply.</summary>
    /// <exception cref="InvalidOperationException">The reply is a value.</exception>
    public IReadOnlyList<KvReply> AsList() => _value is null ? _items ?? [] : throw Unexpected("a list");

    /// <summary>Returns the pairs in a list of alternating names and values, such as the reply to <c>HGETALL</c>.</summary>
    /// <exception cref="InvalidOperationException">The reply is anything else.</exception>
    public IReadOnlyDictionary<string, KvReply> AsDictionary()
    {
        var pairs = new Dictionary<string, KvReply>();
        foreach (var pair in AsList().Chunk(2))
        {
            if (pair is not [{ _value: not null } name, var value]) throw Unexpected("a list of names and values");
            pairs[name.AsText()!] = value;
        }
        return pairs;
    }

    /// <summary>Returns the reply as text, for a log.</summary>
    public override string ToString() => _items is null ? _value?.Text ?? "null" : $"[{string.Join(", ", _items)}]";

    internal static KvReply Of(Reply reply) => reply switch
    {
        Reply.Bytes bytes => new(new KvValue(bytes.Value)),
        Reply.Integer integer => new(new KvValue(ArgumentParser.OfInteger(integer.Value))),
        Reply.Status status => OfText(status.Word),
        Reply.Error error => new(new KvValue(Encoding.UTF8.GetBytes($"{error.Code} {error.Text}"))) { IsError = true },
        Reply.List list => new(list.Items.Select(Of)),
        Reply.Map map => new(map.Entries.SelectMany(entry => new[] { OfText(entry.Key), Of(entry.Value) })),
        Reply.Marked marked => Of(marked.Plain),
        _ => Null,
    };

    private static KvReply OfText(string text) => new(new KvValue(Encoding.UTF8.GetBytes(text)));

    private KvValue? ValueOrNull() => _items is null ? _value : throw Unexpected("a value");

    private InvalidOperationException Unexpected(string wanted) =>
        new($"The reply is {(IsNull ? "null" : IsList ? "a list" : "a value")}, and cannot be read as {wanted}.");
}
