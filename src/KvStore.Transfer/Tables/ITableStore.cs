using System.Text.Json;

namespace KvStore.Transfer.Tables;

/// <summary>
/// The DynamoDB tables of a cluster. Definitions, descriptions and items are DynamoDB's JSON. A refused request throws a
/// <see cref="TransferException"/>, and one that does not succeed in time a <see cref="TransferAbortedException"/>. Thread-safe.
/// </summary>
internal interface ITableStore
{
    Task<JsonElement> Describe(string table);

    /// <summary>Creates a table unless it exists, and returns its description.</summary>
    Task<JsonElement> Create(string table, JsonElement definition, bool isDryRun);

    /// <summary>Like <see cref="Create"/>. From cluster version 7, the table is CREATING until <see cref="Activate"/>.</summary>
    Task<JsonElement> CreateForImport(string table, JsonElement definition);

    Task Activate(string table);

    /// <summary>Reads a page with a consistent read. <c>Next</c> is empty after the last page.</summary>
    Task<(List<JsonElement> Items, string Next)> Scan(string table, string after, int limit);

    /// <summary>Puts items, given as JSON, and returns how many were kept instead, and how many of those were equal.</summary>
    Task<(int Kept, int Equal)> Write(TargetTable table, IEnumerable<string> items, bool keepsExisting, bool isCreating);
}
