using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>A blocked command in <see cref="WaitQueues"/> and <see cref="WaitLines"/>, which own its state.</summary>
/// <param name="targets">What it waits for.</param>
internal class Waiter(IReadOnlyList<WaitTarget> targets)
{
    public IReadOnlyList<WaitTarget> Targets => targets;

    /// <summary>The maximum number of elements that it takes.</summary>
    public int Demand { get; init; } = 1;

    /// <summary>For each target, the wake-up that its present look answers.</summary>
    public WakeUp[] Taken { get; } = new WakeUp[targets.Count];

    /// <summary>For each target, the wake-up that has arrived since its last look began.</summary>
    internal WakeUp[] Pending { get; } = new WakeUp[targets.Count];

    internal LinkedListNode<(Waiter Waiter, int Index)>[] Places { get; } = new LinkedListNode<(Waiter, int)>[targets.Count];

    /// <summary>The line of each target.</summary>
    internal ulong[] Lines => field ??= [.. targets.Select(WaitPlace.LineOf)];

    internal long Ticket { get; set; }

    internal bool IsInLines { get; set; }

    /// <summary>The demand that had left a line when the command was last denied its turn in it.</summary>
    internal long DepartedBefore { get; set; }
}

/// <summary>A key, and what a command wants from it.</summary>
/// <param name="Key">The key.</param>
/// <param name="Queue">Names the commands that are served by the same content: if one finds nothing, so would the others.</param>
/// <param name="Kind">How that content is used.</param>
internal readonly record struct WaitTarget(BucketKey Key, string Queue, WaitKind Kind);

internal enum WaitKind
{
    /// <summary>Takes an element, and keeps waiting if the key is deleted.</summary>
    Pop,

    /// <summary>Takes entries for a consumer group, and ends if the key is deleted.</summary>
    Consume,

    /// <summary>Takes nothing, so the same content serves the whole queue.</summary>
    Read,
}

/// <summary>A reason to look at a key. A later one in this list supersedes an earlier one.</summary>
internal enum WakeUp : byte
{
    None,

    /// <summary>The first reader of a queue has ended, and has woken all others. It is not passed on.</summary>
    Shared,

    /// <summary>A change may have been missed.</summary>
    Possible,

    /// <summary>The key has changed.</summary>
    Certain,

    /// <summary>The key has elements for this command and all before it. It is passed on as <see cref="Certain"/>.</summary>
    Admitted,
}
