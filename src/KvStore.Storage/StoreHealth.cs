using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace KvStore.Storage;

/// <summary>
/// Tracks whether the store may still write. A failure lasts until the store is reopened: after a failed sync the disk's contents
/// are unknown, and a retry would only hide that, because the kernel reports a lost page once. Thread-safe.
/// <para>A broken invariant is such a failure. <see cref="Check"/> records it before it throws, so no caller can swallow it. Code
/// that does not know its store uses <see cref="Invariant.Check"/>, and the calling write, lookup or job records it.</para>
/// </summary>
internal sealed class StoreHealth
{
    private StoreFailedException? _failure;
    private bool _hasReportedBug;

    /// <summary>Called for the first broken invariant, possibly under a lock. Set before the store is shared.</summary>
    internal Action<Exception>? OnBug { get; set; }

    internal StoreFailedException? Failure => Volatile.Read(ref _failure);

    /// <summary>Records a failure, unless there was an earlier one, and returns the first.</summary>
    internal StoreFailedException Fail(string detail, Exception cause)
    {
        bool isBug = cause is InvariantViolationException;
        var failure = new StoreFailedException(isBug ? "a bug has broken one of its invariants" : detail, cause);
        StoreFailedException first = Interlocked.CompareExchange(ref _failure, failure, null) ?? failure;
        if (isBug && !Interlocked.Exchange(ref _hasReportedBug, true))
            OnBug?.Invoke(cause);
        return first;
    }

    internal void Fail(InvariantViolationException bug) => Fail(bug.Message, bug);

    /// <summary>Like <see cref="Invariant.Check"/>, but also stops the store.</summary>
    internal void Check([DoesNotReturnIf(false)] bool holds, [CallerArgumentExpression(nameof(holds))] string? what = null)
    {
        if (!holds)
            Break(what);
    }

    /// <summary>Returns a job in which a broken invariant stops the store. Unhandled, it would end the whole process.</summary>
    internal Action Guard(Action job) => () =>
    {
        try
        {
            job();
        }
        catch (InvariantViolationException bug)
        {
            Fail(bug);
        }
    };

    internal void ThrowIfFailed()
    {
        if (Failure is { } failure)
            throw new StoreFailedException(failure.Detail, failure);
    }

    private void Break(string? what)
    {
        try
        {
            Invariant.Check(false, what);
        }
        catch (InvariantViolationException bug)
        {
            Fail(bug);
            throw;
        }
    }
}
