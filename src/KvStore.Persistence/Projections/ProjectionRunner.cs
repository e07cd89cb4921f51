using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence.Query;
using KvStore.Client;
using KvStore.Client.Diagnostics;
using KvStore.Persistence.Query;
using KvStore.Persistence.Storage;

namespace KvStore.Persistence.Projections;

/// <summary>
/// Advances a projection by one batch at a time. Several runners of one projection may exist at once. Not thread-safe.
/// <para>Invariants: (1) Each step starts from the stored position, so a commit with an unknown outcome needs no special
/// treatment. (2) A batch ends between stored events, never between the parts into which an adapter splits one. (3) The
/// commit that moves the position past a missed or lost event also stores a defect.</para>
/// </summary>
internal sealed class ProjectionRunner(
    ActorSystem system, KvProjection projection, Func<EventEnvelope, IProjectionTransaction, Task> handler)
{
    private const int DeletesPerCommit = 256;

    private static readonly TimeSpan BatchTime = TimeSpan.FromSeconds(1);
    private static readonly ActivitySource Spans = new(KvProjection.TelemetryName);

    private readonly KvReadJournal _queries = new(system, projection.JournalId);
    private readonly ProjectionStore _store = projection.Store;
    private readonly Queue<FoundEvent> _page = new();
    private EventIndexCursor? _cursor;
    private IndexHistory? _history;

    /// <summary>The journal that the cursor reads.</summary>
    private JournalIdentity? _journal;

    /// <summary>The position that the page and the cursor follow; null after a failure or a conflict.</summary>
    private ProjectionPosition? _position;

    /// <summary>The offset of the last event of a failed batch. It is tried alone, so that those before it commit.</summary>
    private long _suspect;

    /// <summary>The number of rebuilds before the current step; null until the step has read the position.</summary>
    private int? _rebuilds;

    /// <summary>Returns false if another runner or a rebuild came first. Without new events, it waits a short time.</summary>
    public async Task<bool> Step(CancellationToken stopping)
    {
        ClientTelemetry.IsPolling = true;
        _rebuilds = null;
        try
        {
            var isDone = await Advance(stopping);
            await _store.Report(problem: null, _rebuilds, stopping);
            return isDone;
        }
        catch (Exception problem) when (!stopping.IsCancellationRequested)
        {
            _position = null;
            await TryReport(problem, stopping);
            throw;
        }
    }

    private static string Describe(string? tag) => tag is null ? "all events" : $"the tag '{tag}'";

    private static async Task RequireSameJournal(OpenJournal journal, ProjectionPosition position)
    {
        if (position.Journal is null || await journal.Continues(position.Journal, position.Offset)) return;
        throw new KvException(
            $"The projection's offset belongs to another journal than the one in bucket '{journal.Store.Bucket}', which may have "
            + "been emptied. It would skip events. Nothing was changed. Rebuild it, or restore the journal.");
    }

    private async Task<bool> Advance(CancellationToken stopping)
    {
        var journal = await projection.Journal.Open();
        if (_position is null) await _store.Create(stopping);
        var position = await _store.Position(stopping);
        _rebuilds = position.Rebuilds;
        if (position.Tag != projection.Options.Tag)
            throw new KvException(
                $"The projection's offset belongs to {Describe(position.Tag)}, not to {Describe(projection.Options.Tag)}. "
                + "Nothing was changed. Rebuild it, or give it another name.");
        if (position.IsClearing) return await Clear(position, stopping);
        if (_cursor is null || _history is null || _journal != journal.Identity || _position?.IsSameAs(position) != true)
        {
            await RequireSameJournal(journal, position);
            _history = await IndexHistory.Read(journal, projection.Index, position);
            _journal = journal.Identity;
            _cursor = new EventIndexCursor(journal, projection.Index, Offset.Sequence(position.Offset), isLive: true);
            _position = position;
            _page.Clear();
        }
        var adopted = await _history.Adopt(position);
        if (_page.Count == 0) (await _cursor.Next()).ForEach(_page.Enqueue);

        // Even an idle or failing projection stores it, or it would not notice that events are deleted or the journal is emptied.
        if (adopted != position)
        {
            _position = await Move(position, adopted, await _history.FindLostEvents(position), stopping);
            if (_position is null) return false;
            position = _position;
        }
        if (_page.Count > 0) _position = await CommitBatch(position, _history, stopping);
        else if (_cursor.Reached > position.Passed)
        {
            var defect = await _history.FindMissedEvents(position.Passed, _cursor.Reached);
            _position = await Move(position, position with { CheckedTo = _cursor.Reached }, defect, stopping);
        }
        return _position is not null;
    }

    /// <summary>Replaces the position without handling an event.</summary>
    private async Task<ProjectionPosition?> Move(
        ProjectionPosition position, ProjectionPosition next, string? defect, CancellationToken stopping)
    {
        await _store.AwaitNewKeys(position, stopping);
        return await _store.Commit(
            position,
            keys =>
            {
                keys.Record(defect);
                return Task.FromResult(next);
            },
            stopping);
    }

    private async Task<ProjectionPosition?> CommitBatch(
        ProjectionPosition position, IndexHistory history, CancellationToken stopping)
    {
        await _store.AwaitNewKeys(position, stopping);
        ClientTelemetry.IsPolling = false;
        using var span = Spans.StartActivity($"project {projection.Name}", ActivityKind.Consumer);
        var client = projection.Journal.Client;
        var last = _page.Peek();
        try
        {
            return await _store.Commit(position, Handle, stopping);
        }
        catch (Exception problem) when (!stopping.IsCancellationRequested)
        {
            _suspect = last.Offset;
            span?.SetStatus(ActivityStatusCode.Error, problem.Message);
            throw new KvException(
                $"A batch failed at event {last.Event.SequenceNr} of {last.Id}, offset {last.Offset}: {problem.Message}",
                problem);
        }

        async Task<ProjectionPosition> Handle(ProjectionTransaction keys)
        {
            var until = client.Now + BatchTime;
            var passed = position.Passed;
            do
            {
                stopping.ThrowIfCancellationRequested();
                last = _page.Dequeue();
                keys.Record(await history.FindMissedEvents(passed, through: last.Offset - 1));
                passed = Math.Max(passed, last.Offset);
                foreach (var envelope in _queries.EnvelopesOf(last)) await handler(envelope, keys);
            }
            while (_page.TryPeek(out var next) && next.Offset != _suspect && last.Offset != _suspect
                && !keys.IsFull && client.Now < until);
            return position with { Offset = last.Offset };
        }
    }

    private async Task<bool> Clear(ProjectionPosition position, CancellationToken stopping)
    {
        await _store.AwaitNewKeys(position, stopping);
        await foreach (var names in _store.List(stopping).Chunk(DeletesPerCommit))
        {
            if (await Delete(names, position) is null) return false;
        }
        return await Delete([], position with { IsClearing = false }) is not null;

        Task<ProjectionPosition?> Delete(string[] doomed, ProjectionPosition next) => _store.Commit(
            position,
            keys =>
            {
                Array.ForEach(doomed, keys.Delete);
                keys.ClearDefect();
                return Task.FromResult(next);
            },
            stopping);
    }

    private async Task TryReport(Exception problem, CancellationToken stopping)
    {
        try
        {
            await _store.Report(problem.Message, _rebuilds, stopping);
        }
        catch (KvException)
        {
            // The store itself is the problem, which the actor logs.
        }
    }
}
