using System.Collections;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Tables;

/// <summary>The options that determine how an import into tables interprets its input.</summary>
/// <param name="Tables">Selects among the input's tables. If the input names no table for some items, it names theirs.</param>
internal sealed record TableImportOptions(IReadOnlyList<string> Tables)
{
    public string? Into { get; init; }

    /// <summary>Replaces the definition in the input, if there is one.</summary>
    public JsonElement? Definition { get; init; }

    public string? Encoding { get; init; }

    public bool KeepsExisting { get; init; }

    public bool AllowsUnfinished { get; init; }

    public bool SkipsRefused { get; init; }

    /// <summary>Null if no option describes a CSV file. An import then has the same fingerprint as in earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public InputOptions? Csv { get; init; }

    /// <summary>The types of attributes in CSV and plain JSON; null if none is given.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, AttributeType>? Types { get; init; }
}

/// <summary>
/// Determines which items of an input are imported into which table, each key once. <see cref="Check"/> first reads the whole
/// input and finds the items that the cluster would reject.
/// </summary>
/// <param name="input">The files.</param>
/// <param name="options">The user's options.</param>
/// <param name="resolve">Returns the target for a name and a definition, or throws.</param>
internal sealed class TableImportPlan(
    TableInput input, TableImportOptions options, Func<string, JsonElement?, Task<TargetTable>> resolve)
{
    /// <summary>The source of the items that precede all definitions.</summary>
    private const string Undefined = "";

    /// <summary>The target for each table of the input; null if it is not selected.</summary>
    private readonly Dictionary<string, TargetTable?> _bySource = [];

    /// <summary>One bit per storable item, in input order, set if its key is repeated later.</summary>
    private BitArray _repeated = new(0);

    public List<TargetTable> Tables { get; } = [];

    public DataVolume Volume { get; } = new();

    public long Items => _repeated.Length - Repeated;

    public long Repeated { get; private set; }

    public long Filtered { get; private set; }

    public long Refused { get; private set; }

    private string? NameForUndefined =>
        options.Into ?? (options.Tables is [var only] ? only : null) ?? NameInGivenDefinition ?? input.TableName;

    private string? NameInGivenDefinition
    {
        get
        {
            if (options.Definition is not { } given) return null;
            var name = NameIn(TargetTable.Unwrapped(given));
            return name == Undefined ? null : name;
        }
    }

    /// <param name="progress">Displays the progress.</param>
    /// <param name="skipped">Receives each item skipped because of <see cref="TableImportOptions.SkipsRefused"/>.</param>
    /// <param name="cancelled">Cancels the check.</param>
    /// <exception cref="TransferException">The input and the options do not name a usable table.</exception>
    public async Task<ReadDiagnostics> Check(IProgressLine progress, Action<string> skipped, CancellationToken cancelled)
    {
        var diagnostics = new ReadDiagnostics(options.SkipsRefused ? skipped : null);
        var read = 0L;
        using var keys = new RepeatedKeys();
        foreach (var (source, (line, _, item, definition)) in Read(diagnostics))
        {
            cancelled.ThrowIfCancellationRequested();
            if (!_bySource.TryGetValue(source, out var table)) table = await Add(source, definition);
            if (item is null) continue;
            if (++read > ImportPlan.MaxKeys) diagnostics.Mistake(line, $"An import takes at most {ImportPlan.MaxKeys:N0} items.");
            else if (table is null) Filtered++;
            else if (RefusalOf(table, item) is { } refusal) diagnostics.Refuse(line, refusal);
            else
            {
                keys.Add([.. Encoding.UTF8.GetBytes(table.Name), 0, .. KeyEncoding.OfItem(table.Schema.Key.KeyOf(item)!.Value)]);
                Volume.Add(item.Bytes.Span);
                if (table.Schema.Indexes.Count > 0 && ProblemOf(table, item) is { } problem && table.Unindexed++ == 0)
                    diagnostics.Note(
                        $"{diagnostics.Unit} {line}: {problem} Such items of {table.Name} are imported, but not indexed.");
            }
            if (progress.IsDue) progress.Show($"checking: {read:N0} items");
        }
        if (diagnostics.Mistakes.Count > 0) return diagnostics;
        if (_bySource.Count == 0) await Add(Undefined, null);
        CheckComplete(read);
        _repeated = keys.Find(cancelled);
        Repeated = Enumerable.Range(0, _repeated.Length).Count(index => _repeated[index]);
        Refused = diagnostics.Refused;
        return diagnostics;
    }

    /// <exception cref="TransferAbortedException">The input has changed since it was checked.</exception>
    public IEnumerable<(TargetTable Table, Item Item)> Entries()
    {
        var diagnostics = new ReadDiagnostics();
        var index = 0;
        foreach (var (source, (_, _, item, _)) in Read(diagnostics))
        {
            if (diagnostics.Mistakes.Count > 0 || !_bySource.TryGetValue(source, out var table)) throw Changed();
            if (item is null || table is null || RefusalOf(table, item) is not null) continue;
            if (index == _repeated.Length) throw Changed();
            if (!_repeated[index++]) yield return (table, item);
        }
        if (diagnostics.Mistakes.Count > 0 || index < _repeated.Length) throw Changed();

        static TransferAbortedException Changed() => new("The input was changed after it had been checked.");
    }

    private static string NameIn(JsonElement definition) => definition.MemberText("TableName");

    private static string? RefusalOf(TargetTable table, Item item) =>
        item.Size > ItemLimits.ItemBytes ? $"The item has {item.Size:N0} bytes, and the limit is {ItemLimits.ItemBytes:N0}."
        : table.Schema.Key.KeyOf(item) is null ? ProblemOf(table, item)
        : null;

    private static string? ProblemOf(TargetTable table, Item item)
    {
        try
        {
            KeyChecks.CheckItem(table.Schema, item);
            return null;
        }
        catch (TableException problem)
        {
            return $"{problem.Message.Replace("One or more parameter values were invalid: ", "", StringComparison.Ordinal)}.";
        }
    }

    private static TransferException Wrong(string what, string advice) =>
        new(TransferFailure.WrongUsage, $"{what}; nothing was written. {advice}");

    /// <summary>Returns each entry with the name that its table has in the input.</summary>
    private IEnumerable<(string Source, TableEntry Entry)> Read(ReadDiagnostics diagnostics)
    {
        var defined = Undefined;
        var source = Undefined;
        foreach (var entry in input.Entries(options, diagnostics, () => _bySource.GetValueOrDefault(source)?.Schema))
        {
            if (entry is { Table: null, Definition: { } definition }) defined = NameIn(definition);
            source = entry.Table ?? defined;
            yield return (source, entry);
        }
    }

    private async Task<TargetTable?> Add(string source, JsonElement? definition)
    {
        if (source != Undefined && options.Tables.Count > 0 && !options.Tables.Contains(source)) return _bySource[source] = null;
        var name = (source == Undefined ? NameForUndefined : options.Into ?? source)
            ?? throw Wrong("the input has DynamoDB items, and does not name their table", "Name one table with --table.");
        if (Tables.Count > 0 && (options.Into is not null || options.Definition is not null))
            throw Wrong("the input has several tables, and --into or a definition is for one", "Select one with --table.");
        var table = Tables.Find(known => known.Name == name);
        if (table is null) Tables.Add(table = await resolve(name, options.Definition ?? definition));
        return _bySource[source] = table;
    }

    private void CheckComplete(long read)
    {
        if (!_bySource.ContainsKey(Undefined) && options.Tables.Except(_bySource.Keys).FirstOrDefault() is { } missing)
            throw Wrong(
                $"the input has no table '{missing}', but "
                + string.Join(", ", _bySource.Keys.Take(5).Select(ReadDiagnostics.Quote)),
                "--table selects a table of the input, and --into gives it another name.");
        if (input.ExpectedItems is { } expected && expected != read)
            throw new TransferException(
                TransferFailure.Refused,
                $"manifest-summary.json counts {expected:N0} items, and the files have {read:N0}; nothing was written. "
                + "Copy the export again, or import its folder 'data' to take the files as they are.");
    }
}
