using System.Text.Json.Serialization;
using KvStore.Client.Json;

namespace KvStore.Client;

/// <summary>
/// The result of a call on a hash, list, set or sorted set. A cluster failure is reported as a status, not as an exception.
/// </summary>
/// <typeparam name="T">The type of the returned value.</typeparam>
[JsonConverter(typeof(ObjectResultConverter))]
public sealed class ObjectResult<T>
{
    /// <summary>The outcome.</summary>
    public required ObjectStatus Status { get; init; }

    /// <summary>The returned value.</summary>
    /// <exception cref="InvalidOperationException">The call is not done. Throwing keeps a failure from being mistaken for a
    /// missing item or for 0.</exception>
    [Newtonsoft.Json.JsonIgnore]
    public T Value
    {
        get => IsDone ? field : throw new InvalidOperationException($"There is no result ({Status}). {Problem}");
        init;
    } = default!;

    /// <summary>The number of attempts made.</summary>
    public int Attempts { get; init; }

    /// <summary>A description of what went wrong, whether anything changed, and what to do; empty on success.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Whether the operation succeeded.</summary>
    public bool IsDone => Status == ObjectStatus.Done;

    /// <summary><see cref="Value"/> for Newtonsoft.Json, which reads every property.</summary>
    [Newtonsoft.Json.JsonProperty(nameof(Value), TypeNameHandling = Newtonsoft.Json.TypeNameHandling.None)]
    internal T? ValueOrDefault { get => IsDone ? Value : default; init => Value = value!; }

    /// <summary>Returns the status, with the value or the problem.</summary>
    public override string ToString() => IsDone ? $"{Status}: {Value}" : $"{Status}: {Problem}";

    /// <summary>Returns the value for an enumeration, or throws <c>KvReadException</c>.</summary>
    internal T Read() => IsDone ? Value : throw new KvReadException(Problem) { Status = Status };

    /// <summary>Returns the value for an API without results, or throws <c>KvException</c>.</summary>
    internal T ValueOrThrow() => Status switch
    {
        ObjectStatus.Done => Value,
        ObjectStatus.Unknown => throw ResultExtensions.Failure(WriteStatus.Unknown, Problem),
        ObjectStatus.WrongType => throw ResultExtensions.Failure(WriteStatus.WrongType, Problem),
        _ => throw ResultExtensions.Failure(WriteStatus.NotDone, Problem),
    };
}
