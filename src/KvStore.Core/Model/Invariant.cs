using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

// The storage engine references no project, so it compiles this file too. Its copy has a namespace that only the engine imports.
#if !STORAGE
namespace KvStore.Core;
#else
namespace KvStore.Storage.Invariants;
#endif

/// <summary>
/// Assertions that stay enabled in production. A failure is a bug in KvStore: it throws
/// <see cref="InvariantViolationException"/>, which is never retried, and the node stops before it can act on an impossible
/// state.
/// </summary>
internal static class Invariant
{
    /// <summary>Throws when <paramref name="holds"/> is false; the message defaults to the expression itself.</summary>
    public static void Check(
        [DoesNotReturnIf(false)] bool holds,
        [CallerArgumentExpression(nameof(holds))] string? what = null)
    {
        if (!holds)
            Fail(what);
    }

    [DoesNotReturn]
    private static void Fail(string? what) => throw new InvariantViolationException($"Invariant broken: {what}");
}

/// <summary>Reports a state that correct code never reaches. It stops the node and is never retried.</summary>
internal sealed class InvariantViolationException : Exception
{
    public InvariantViolationException()
    {
    }

    public InvariantViolationException(string message) : base(message)
    {
    }

    public InvariantViolationException(string message, Exception innerException) : base(message, innerException)
    {
    }
}
