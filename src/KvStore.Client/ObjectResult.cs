using System.Text.Json.Serialization;
using KvStore.Client.Json;

namespace KvStore.Client;

/// <summary>The answer of a call on a hash, list, set or sorted set. A failure of the cluster is a status, not an exception.</summary>
/// <typeparam name="T">What the call answers.</typeparam>
[JsonConverter(typeof(ObjectResultConverter))]
public sealed class ObjectResult<T>
{
    /// <summary>What it came to.</summary>
    public required ObjectStatus Status { get; init; }

    /// <summary>The answer.</summary>
    /// <exception cref="InvalidOperationException">The call is not done: a failure is never taken for "not there", or for 0.</exception>
    [Newtonsoft.Json.JsonIgnore]
    public T Value { get => IsDone ? field : throw new InvalidOperationException($"There is no answer ({Status}). {Problem}"); init; } = default!;

    /// <summary>How many times nodes were asked.</summary>
    public int Attempts { get; init; }

    /// <summary>In words, what went wrong, whether anything was changed, and what to do; empty when done.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Whether it is done.</summary>
    public bool IsDone => Status == ObjectStatus.Done;

    /// <summary><see cref="Value"/> for Newtonsoft.Json, which reads every property.</summary>
    [Newtonsoft.Json.JsonProperty(nameof(Value), TypeNameHandling = Newtonsoft.Json.TypeNameHandling.None)]
    internal T? ValueOrDefault { get => IsDone ? Value : default; init => Value = value!; }

    /// <summary>The status, with the answer or the problem.</summary>
    public override string ToString() => IsDone ? $"{Status}: {Value}" : $"{Status}: {Problem}";

    /// <summary>The answer, in an enumeration.</summary>
    internal T Read() => IsDone ? Value : throw new KvReadException(Problem) { Status = Status };
}
