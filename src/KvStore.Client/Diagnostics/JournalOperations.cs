using KvStore.Core.Journals;
using KvStore.Core.SortedRows;

namespace KvStore.Client.Diagnostics;

/// <summary>Names a journal's requests for traces, by what they do for the application.</summary>
internal static class JournalOperations
{
    private const string Wait = "wait_for_events", Check = "check_journal";

    public static string NameOf(SortedRequest request) => request switch
    {
        AppendEvents => "write_events",
        DeleteEvents => "delete_events",
        PutSnapshotPart => "save_snapshot",
        FindSnapshot => "load_snapshot",
        RemoveSnapshots => "delete_snapshots",
        AwaitOutbox => "wait_for_index",
        ReadRange { Waits: true } => Wait,
        GetRows { SortKeys.Count: 0 } => Check,
        _ => request.IsRead ? "read_journal" : "write_journal",
    };

    /// <summary>Whether an idle application repeats the operation, so that its spans would bury the others.</summary>
    public static bool IsPoll(string operation) => operation is Wait or Check;
}
