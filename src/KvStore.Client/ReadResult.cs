using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;
using KvStore.Client.Json;
using KvStore.Core.Coordination;
using KvStore.Core.Objects;

namespace KvStore.Client;

/// <summary>A read's answer. A failure of the cluster is a status, not an exception.</summary>
[JsonConverter(typeof(ReadResultConverter))]
public sealed record ReadResult
{
    /// <summary>What it came to; only <see cref="ReadStatus.Found"/> comes with values.</summary>
    public required ReadStatus Status { get; init; }

    /// <summary>
    /// The values that none of the others supersedes: one as a rule, several after concurrent writes. Merge them and write the merged one
    /// with <see cref="Context"/>.
    /// </summary>
    [Newtonsoft.Json.JsonProperty(ItemConverterType = typeof(NewtonsoftBytesConverter), TypeNameHandling = Newtonsoft.Json.TypeNameHandling.None)]
    public IReadOnlyList<ReadOnlyMemory<byte>> Siblings { get; init; } = [];

    /// <summary>With <see cref="ReadStatus.WrongType"/>: what the key holds.</summary>
    public ObjectType Type { get; init; }

    /// <summary>What was seen, for a write that is based on it. Also there when the key is absent after a delete.</summary>
    public CausalToken Context { get; init; }

    /// <summary>Which replicas stand for the answer.</summary>
    public OperationTally Tally { get; init; }

    /// <summary>How many times nodes were asked, hedges included.</summary>
    public int Attempts { get; init; }

    /// <summary>In words, what went wrong and what to do; empty when a value, or its absence, is known.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Whether there is a value.</summary>
    public bool IsFound => Status == ReadStatus.Found;

    /// <summary>Whether the quorum answered: a value, or its absence.</summary>
    public bool IsKnown => Status is ReadStatus.Found or ReadStatus.Absent;

    /// <summary>The only value.</summary>
    /// <exception cref="InvalidOperationException">There is none, or there are several.</exception>
    [Newtonsoft.Json.JsonIgnore]
    public ReadOnlyMemory<byte> Value => Siblings.Count == 1
        ? Siblings[0]
        : throw new InvalidOperationException(Siblings.Count == 0
            ? $"There is no value ({Status}). {Problem}".TrimEnd()
            : $"There are {Siblings.Count} siblings. Merge them, and write the merged value with this result's Context.");

    /// <summary>The only value as UTF-8 text.</summary>
    /// <exception cref="InvalidOperationException">There is none, or there are several.</exception>
    [Newtonsoft.Json.JsonIgnore]
    public string Text => Encoding.UTF8.GetString(Value.Span);

    /// <summary>All that is kept of the key; only for the client's own reads.</summary>
    internal Core.Causality.SiblingSet? State { get; init; }

    /// <summary><see cref="Text"/> for logs and serializers: null where that throws.</summary>
    [Newtonsoft.Json.JsonProperty(nameof(Text))]
    internal string? TextOrNull => Siblings.Count == 1 ? Text : null;

    /// <summary>The compiler's version reads <see cref="Value"/>, which throws unless there is exactly one.</summary>
    private bool PrintMembers(StringBuilder builder)
    {
        builder.Append(CultureInfo.InvariantCulture, $"Status = {Status}, Siblings = {Siblings.Count}, Type = {Type}, Context = {Context}, Tally = {Tally}, ")
            .Append(CultureInfo.InvariantCulture, $"Attempts = {Attempts}, Problem = {Problem}, IsFound = {IsFound}, IsKnown = {IsKnown}");
        if (TextOrNull is { } text) builder.Append(", Text = ").Append(text);
        return true;
    }
}
