using KvStore.Client;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;
using static KvStore.Manual.LimitsPage;

namespace KvStore.Cli;

/// <summary>The source of the client and import tables in docs/reference/limits.md. KV_REWRITE=1 writes them.</summary>
public sealed class LimitsDocumentSpec
{
    private const string FileRefused = "the file is refused";

    [Fact]
    public void The_manual_has_the_limits_of_the_client() => AssertTable(".NET client",
    [
        ("value that the client sends", $"{Bytes(KvClientOptions.Default.MaxValueBytes)} (`MaxValueBytes`)",
            "an exception. A value that exceeds only the nodes' limit is `NotDone`"),
        ("keys in one `GetManyAsync` or `OverwriteManyAsync`", Number(KvClient.MaxBatch), "an exception"),
        ("items in one call on a hash, list, set or sorted set", Bytes(CommandLimits.MaxAtomicBytes), "an exception"),
        ("requests in flight", $"{Number(KvClientOptions.Default.MaxInFlight)} (`MaxInFlight`)",
            "`Busy`, or `NotDone` for writes"),
        ("keys tracked by a session", Number(KvSession.DefaultCapacity),
            "the least recently used keys get only the guarantees of the quorum"),
    ]);

    [Fact]
    public void The_manual_has_the_limits_of_an_import() => AssertTable("Export and import",
    [
        ("keys in one import", Number(ImportPlan.MaxKeys), $"{FileRefused}. Import it in parts, with `--bucket` or `--match`"),
        ("row, or entry of a JSON array or object", $"{Number(Constant(Tool, "BoundedText", "MaxRow"))} characters", FileRefused),
        ("string or packed group of members in an RDB file",
            Bytes(Constant(typeof(ParsedCommand).Assembly, "PayloadReader", "MaxStringBytes")),
            "the key is refused. An object may have any total size"),
        ("nesting depth in a line of JSON", Number(JsonCells.Lenient.MaxDepth), FileRefused),
        ("header of a CSV file, with the lines above it",
            $"{Constant(Tool, "CsvLayout", "HeaderWithin")} lines, "
            + $"{Number(Constant(Tool, "RowReader", "StartCharacters"))} characters",
            FileRefused),
        ("cells in one CSV row", Number(CellLimitReader.MaxCells), FileRefused),
        ("input from a pipe, or a file of keys that is compressed with gzip",
            $"the free space in `TMPDIR`, less {Bytes(Constant(Tool, "ImportInput", "SparedBytes"))}", FileRefused),
        ("one object in an RDB export, or one stream in any export", "the free space in `TMPDIR`; twice for a stream in RDB",
            "the export stops"),
        ("one collection of a Redis server, in `kv import URL` and `kv diff`", Bytes(SourceValue.MaxCollectionBytes),
            "the key is refused. Import it from an RDB file"),
        ("errors listed", Number(ReadDiagnostics.Most), "the rest of the file is not checked"),
        ("keys in flight", $"{WindowSize.OfKeys.Requests}, and about {Bytes(WindowSize.OfKeys.Weight)}",
            "later keys wait"),
    ]);

    private static System.Reflection.Assembly Tool => typeof(ImportPlan).Assembly;
}
