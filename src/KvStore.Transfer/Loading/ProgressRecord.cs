using System.Diagnostics;

namespace KvStore.Transfer.Loading;

/// <summary>The position from which an interrupted import or restore resumes. Not thread-safe.</summary>
/// <param name="start">The position at which this run begins.</param>
/// <param name="save">Stores a position durably: in a file for an import of keys or items, otherwise in the cluster.</param>
/// <param name="isDue">Whether a new position is worth the cost of storing it.</param>
internal sealed class ProgressRecord<T>(T start, Func<T, Task> save, ProgressRecord<T>.SaveRule isDue)
{
    private readonly Stopwatch _sinceSaved = Stopwatch.StartNew();
    private T _saved = start;

    public delegate bool SaveRule(T saved, T reached, TimeSpan sinceSaved);

    /// <summary>The latest position, which may be ahead of the stored one.</summary>
    public T Position { get; private set; } = start;

    /// <summary>Moves to a position, and stores it if that is due.</summary>
    public Task Advance(T reached)
    {
        Position = reached;
        return isDue(_saved, reached, _sinceSaved.Elapsed) ? Save(reached) : Task.CompletedTask;
    }

    /// <summary>Moves to a position, and stores it.</summary>
    public async Task Save(T reached)
    {
        Position = reached;
        await save(reached);
        _saved = reached;
        _sinceSaved.Restart();
    }
}

/// <summary>Creates progress records.</summary>
internal static class ProgressRecord
{
    /// <summary>For work that a resumed run repeats from its beginning.</summary>
    public static ProgressRecord<T> InMemory<T>(T start) => new(start, _ => Task.CompletedTask, (_, _, _) => false);
}
