using KvStore.Core.Calls;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Backups.Restore;

/// <summary>Writes the parts of one collection in order, until one is left out. Not thread-safe.</summary>
/// <param name="write">Writes a batch that consists of one part.</param>
/// <param name="clock">Returns the nodes' time, in Unix milliseconds.</param>
internal sealed class PartSequence(Func<RestoreBatch, Task<OutcomeCounts>> write, Func<long> clock)
{
    private Task _last = Task.CompletedTask;
    private OutcomeCounts _outcome;
    private WrittenMembers _written;

    /// <summary>Returns the change of the key's outcome, so that the sum over all parts counts the key once.</summary>
    public Task<OutcomeCounts> Add(RestoreBatch batch)
    {
        var change = WriteAfter(_last, batch);
        _last = change;
        return change;
    }

    private async Task<OutcomeCounts> WriteAfter(Task earlier, RestoreBatch batch)
    {
        await earlier;
        var part = batch.Keys[0].Part!;
        var before = _outcome;
        if (part.IsFirst) _outcome = await write(batch);
        else if (before is not { Restored: 0, Replaced: 0 }) _outcome = await WriteLater(batch);
        _written = _written.With(part.Members.From(0));
        return _outcome.Minus(before);
    }

    private async Task<OutcomeCounts> WriteLater(RestoreBatch batch)
    {
        var key = batch.Keys[0];
        var outcome = await write(batch);
        if (outcome.Kept > 0 && _written.MayHaveExpired(clock()))
            outcome = await write(batch with { Keys = [key with { Part = key.Part! with { IsFirst = true } }] });
        if (outcome.Restored + outcome.Replaced > 0) return _outcome;
        if (outcome.Kept > 0)
            Console.Error.WriteLine($"a client deleted or replaced the key {key.Key} during its restore. It is counted as kept.");
        return outcome;
    }
}
