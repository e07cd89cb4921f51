using System.Collections.Immutable;

namespace KvStore.Core.Announcements;

/// <summary>
/// The announcements that wait for the next request of one client's watch. One owner; not thread-safe.
/// <para>Invariant: announcements are dropped only if the next reply tells the client to look again.</para>
/// </summary>
internal sealed class WatchBuffer
{
    public const int MaxBytes = 1024 * 1024;

    private readonly Queue<Announcement> _changes = new();
    private bool _looksAgain;

    /// <summary>The number of replies so far. A client that has counted another number has missed one.</summary>
    public ulong Replies { get; private set; }

    public int Bytes { get; private set; }

    public bool IsEmpty => _changes.Count == 0 && !_looksAgain;

    /// <param name="change">The announcement.</param>
    /// <param name="hasRoom">Whether the node has memory for it.</param>
    public void Add(in Announcement change, bool hasRoom)
    {
        if (_looksAgain) return;
        if (!hasRoom || (Bytes += SizeOf(change)) > MaxBytes) LookAgain();
        else _changes.Enqueue(change);
    }

    public void LookAgain()
    {
        _changes.Clear();
        _changes.TrimExcess();
        _looksAgain = true;
        Bytes = 0;
    }

    /// <summary>Removes the content of the next reply.</summary>
    public (bool LooksAgain, ImmutableArray<Announcement> Changes) Take()
    {
        var looksAgain = _looksAgain;
        var changes = ImmutableArray.CreateBuilder<Announcement>(0);
        var before = Bytes;
        while (before - Bytes <= Registration.MaxBytes && _changes.TryDequeue(out var change))
        {
            changes.Add(change);
            Bytes -= SizeOf(change);
        }
        _looksAgain = false;
        Replies++;
        return (looksAgain, changes.DrainToImmutable());
    }

    private static int SizeOf(in Announcement change) => Registration.ItemBytes + change.Key.Key.Length;
}
