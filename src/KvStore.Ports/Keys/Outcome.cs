using System.Diagnostics.CodeAnalysis;

namespace KvStore.Ports.Keys;

/// <summary>Either a result or a problem.</summary>
internal readonly struct Outcome<T>
{
    private readonly T _value;

    public Outcome(T value)
        : this(value, null)
    {
    }

    private Outcome(T value, Problem? problem)
    {
        _value = value;
        Problem = problem;
    }

    public Problem? Problem { get; }

    /// <summary>Returns true with the result, or false with the problem.</summary>
    public bool TryGet([MaybeNullWhen(false)] out T value, [NotNullWhen(false)] out Problem? problem)
    {
        value = _value;
        problem = Problem;
        return problem is null;
    }

    public static implicit operator Outcome<T>(T value) => new(value, null);

    public static implicit operator Outcome<T>(Problem problem) => new(default!, problem);
}
