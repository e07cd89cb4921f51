using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;
using KvStore.Client.Json;
using KvStore.Core.Calls;
using KvStore.Core.Objects;

namespace KvStore.Client;

/// <summary>The result of a read. A cluster failure is reported as a status, not as an exception.</summary>
[JsonConverter(typeof(ReadResultConverter))]
public sealed record ReadResult
{
    /// <summary>The outcome. Only <see cref="ReadStatus.Found"/> has values.</summary>
    public required ReadStatus Status { get; init; }

    /// <summary>
    /// The values that no other value supersedes: usually one, several after concurrent writes. Merge them and write the merged
    /// value with <see cref="Context"/>.
    /// </summary>
    [Newtonsoft.Json.JsonProperty(
        ItemConverterType = typeof(NewtonsoftBytesConverter), TypeNameHandling = Newtonsoft.Json.TypeNameHandling.None)]
    public IReadOnlyList<ReadOnlyMemory<byte>> Siblings { get; init; } = [];

    /// <summary>The type that the key holds, if the status is <see cref="ReadStatus.WrongType"/>.</summary>
    public ObjectType Type { get; init; }

    /// <summary>The causal context for a write based on this read. It is also set for a deleted key.</summary>
    public CausalToken Context { get => field.AsGiven; init; }

    /// <summary>The counts of the replicas that contributed to the result.</summary>
    public OperationTally Tally { get; init; }

    /// <summary>The number of attempts made, including hedged reads.</summary>
    public int Attempts { get; init; }

    /// <summary>A description of what went wrong and what to do; empty if the value or its absence is known.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Whether there is a value.</summary>
    public bool IsFound => Status == ReadStatus.Found;

    /// <summary>Whether a quorum replied, with a value or with its absence.</summary>
    public bool IsKnown => Status is ReadStatus.Found or ReadStatus.Absent;

    /// <summary>The only value.</summary>
    /// <exception cref="InvalidOperationException">There is no value, or there are several siblings.</exception>
    [Newtonsoft.Json.JsonIgnore]
    public ReadOnlyMemory<byte> Value => Siblings.Count == 1
        ? Siblings[0]
        : throw new InvalidOperationException(Siblings.Count == 0
            ? $"There is no value ({Status}). {Problem}".TrimEnd()
            : $"There are {Siblings.Count} siblings. Merge them, and write the merged value with this result's Context.");

    /// <summary>The only value as UTF-8 text.</summary>
    /// <exception cref="InvalidOperationException">There is no value, or there are several siblings.</exception>
    [Newtonsoft.Json.JsonIgnore]
    public string Text => Encoding.UTF8.GetString(Value.Span);

    /// <summary>The key's full state; set only for the client's internal reads.</summary>
    internal Core.Causality.SiblingSet? State { get; init; }

    /// <summary><see cref="Text"/> for logs and serializers: null where that throws.</summary>
    [Newtonsoft.Json.JsonProperty(nameof(Text))]
    internal string? TextOrNull => Siblings.Count == 1 ? Text : null;

    /// <summary>
    /// Replaces the generated method, which reads <see cref="Value"/> and so throws unless there is exactly one value.
    /// </summary>
    private bool PrintMembers(StringBuilder builder)
    {
        builder
            .Append(
                CultureInfo.InvariantCulture,
                $"Status = {Status}, Siblings = {Siblings.Count}, Type = {Type}, Context = {Context}, Tally = {Tally}, ")
            .Append(
                CultureInfo.InvariantCulture,
                $"Attempts = {Attempts}, Problem = {Problem}, IsFound = {IsFound}, IsKnown = {IsKnown}");
        if (TextOrNull is { } text) builder.Append(", Text = ").Append(text);
        return true;
    }
}
