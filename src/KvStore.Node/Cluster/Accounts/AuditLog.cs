using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Event;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Accounts;

/// <summary>
/// This node's record of administrative changes, denied requests and failed logins. Thread-safe; the files are written outside
/// the event loop.
/// <para>Invariant: requests that changed nothing have their own file and their own limit, so that a flood of them cannot push
/// out a change.</para>
/// </summary>
/// <param name="files">The file system.</param>
/// <param name="directory">The directory of the log's files, which is created with the first entry.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The node's log, which repeats the changes for those who collect logs centrally.</param>
internal sealed class AuditLog(IFileSystem files, string directory, ITimeProvider time, ILoggingAdapter log)
{
    /// <summary>The number of unwritten failures beyond which further ones are only counted.</summary>
    public const int MaxWaitingFailures = 10_000;

    private static readonly Counter<long> Failures = new Meter("KvStore.Accounts").CreateCounter<long>(
        "kv.accounts.failures", description: "Failed logins and denied administrative requests, by port and outcome.");

    private readonly AuditFile _changes = new(files, directory, "changes.log"), _failures = new(files, directory, "failures.log");
    private readonly TaskFactory _worker = SerialWorker.New();

    private int _waitingFailures;
    private bool _isFailing;

    /// <summary>
    /// Records an administrative request. The task completes when the entry is on disk, and never fails; await it before the
    /// reply where that is easy.
    /// </summary>
    public Task Record(Caller caller, Login login, string action, string detail, AuditOutcome outcome)
    {
        var entry = EntryOf(caller, login.Account, action, detail, outcome.ToString().ToLowerInvariant());
        if (outcome == AuditOutcome.Denied) return RecordFailure(entry);
        if (outcome == AuditOutcome.Refused) return Queue(entry);
        log.Info(
            "Audit: {Account} at {Address} ({Port}): {Action} {Detail}: {Outcome}",
            entry.Account, entry.Address, entry.Port, entry.Action, entry.Detail, entry.Outcome);
        return _worker.StartNew(() => Write(_changes, entry, sync: true));
    }

    public void RecordFailedLogin(Caller caller, string account, string reason) =>
        _ = RecordFailure(EntryOf(caller, account, AuditEntry.LoginAction, reason, "failed"));

    /// <summary>Returns the newest entries that match, newest first, including all that were recorded before this call.</summary>
    public Task<List<AuditEntry>> Read(int count, Func<AuditEntry, bool> matches) => _worker.StartNew(() =>
        _changes.Read().Where(matches).Take(count).Concat(_failures.Read().Where(matches).Take(count))
            .OrderByDescending(entry => entry.Time).Take(count).ToList());

    /// <summary>Control characters are replaced, so that a client cannot forge a line or send commands to a terminal.</summary>
    private static string Clean(string text) =>
        string.Concat(text.EnumerateRunes().Take(AuditEntry.MaxText)
            .Select(rune => System.Text.Rune.IsControl(rune) ? "?" : rune.ToString()));

    private AuditEntry EntryOf(Caller caller, string account, string action, string detail, string outcome) =>
        new(time.Now, account, caller.Remote?.ToString() ?? "", caller.Port.Name, Clean(action), Clean(detail), outcome);

    private Task RecordFailure(AuditEntry entry)
    {
        Failures.Add(1, new("port", entry.Port), new("outcome", entry.Outcome));
        return Queue(entry);
    }

    private Task Queue(AuditEntry failure)
    {
        if (Volatile.Read(ref _waitingFailures) >= MaxWaitingFailures) return Task.CompletedTask;
        Interlocked.Increment(ref _waitingFailures);
        return _worker.StartNew(() =>
        {
            Interlocked.Decrement(ref _waitingFailures);
            Write(_failures, failure, sync: false);
        });
    }

    private void Write(AuditFile file, AuditEntry entry, bool sync)
    {
        try
        {
            file.Append(entry, sync);
            _isFailing = false;
        }
        catch (Exception problem) when (problem is IOException or StorageException or UnauthorizedAccessException)
        {
            if (!_isFailing)
                log.Error(
                    "The audit log in {Directory} cannot be written: {Problem} Requests are still served, and changes appear "
                    + "only in this log. Free disk space, or check the directory's permissions",
                    directory, problem.Message);
            _isFailing = true;
        }
    }
}
