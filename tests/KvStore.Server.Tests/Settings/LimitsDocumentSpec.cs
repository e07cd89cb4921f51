using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Commands.Scripts;
using KvStore.Commands.Transactions;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Homes;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Restoring;
using KvStore.Data.Backups;
using KvStore.Node.Settings;
using KvStore.Server.Http;
using KvStore.Server.Http.Objects;
using KvStore.Server.Resp;
using KvStore.Server.Resp.Commands;
using KvStore.Server.Resp.Scripts;
using KvStore.Server.Security;
using KvStore.Wire;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace KvStore.Server.Tests.Settings;

/// <summary>docs/reference/limits.md says of each limit what the code says.</summary>
public sealed class LimitsDocumentSpec
{
    private static readonly RespLimits Resp = new();
    private static readonly RespLimits Before = RespLimits.BeforeAuthentication;
    private static readonly ReplicaOptions Replica = new();
    private static readonly KestrelServerLimits Http = new();

    /// <summary>The beginnings of rows.</summary>
    public static TheoryData<string> Rows =>
    [
        $"a key | {Number(Key.MaxLength)} bytes",
        $"a value | {Bytes(Default("limits.value-bytes"))}. Up to {Bytes(LimitSettings.LargestString)} can be set",
        $"a value in a plain write of the .NET client | its `MaxValueBytes`. Nodes take {Bytes(LimitSettings.LargestValue)},",
        $"siblings from the sides of a split, joined | {Bytes(WireLimits.MaxState)}:",
        $"siblings of a key | {Number(Replica.MaxSiblings)} |",
        $"all siblings of a key together | {Bytes(Replica.MaxObjectBytes)} |",
        $"a key that is restored from a backup | {Number(RestoreBatch.MostValues)} siblings, {Bytes(Private(typeof(RestoreBatch), "MostOfKey"))} together |",
        $"a context | {Bytes(CausalContextCodec.MaxLength)} |",
        $"a time to live of a bucket | {Number((long)BucketDefinition.MaxTtl.TotalDays)} days |",
        $"nodes | {Number(Ring.MaxMembers)} |",
        $"copies of a key (N) | {Number(Ring.MaxReplicas)} |",
        $"partitions | {Number(PartitionId.MaxCount)}, at least {Number(Ring.MinPartitions)} |",
        $"buckets | {Number(BucketCatalogue.MaxBuckets)} |",
        $"a bucket's name | {Number(BucketName.MaxLength)} characters |",
        $"requests that one node handles at a time | {Number(Default("limits.requests-in-flight"))} (",
        $"answers of commands that a node remembers for each partition | {Number(AnswerMemory.MostAnswers)}, {Bytes(AnswerMemory.MostBytes)} and "
            + $"{AnswerMemory.KeepFor.TotalMinutes} minutes. Of an answer over {Bytes(AnswerMemory.MostOfOne)} only that it was done |",
        $"time for a request | {ConfigurationFiles.Reference.GetTimeSpan("kv-store.timeouts.request").TotalSeconds} s (",
        $"connections | {Number(Default("doors.resp.max-connections"))} (",
        $"arguments of a command | {Number(Resp.MaxArguments)} |",
        $"names after `COMMAND` | {Number(Private(typeof(CommandCommand), "MaxNames"))} |",
        $"an argument | {Bytes(Resp.MaxArgumentBytes)} |",
        $"a payload of `RESTORE` | {Bytes(Resp.MaxArgumentBytes)} | an error that names the key, and the connection stays open. "
            + $"Over {Resp.MaxDiscardedBytes >> 30} GiB",
        $"a command | {Bytes(Resp.MaxCommandBytes)} |",
        $"a command that is typed as a line | {Bytes(Resp.MaxInlineBytes)} |",
        $"a pattern of `KEYS` or `SCAN` | {Number(GlobPattern.MaxBytes)} bytes |",
        $"keys in one answer to `KEYS` | {Number(ListingCommands.MaxKeys)} |",
        $"values in one answer (`MGET`, `KEYS`) | {Bytes(RespLimits.MaxReplyBytes)} |",
        $"commands of one connection that run at a time | {Number(Resp.MaxUnderWay)} |",
        $"memory of one connection: arguments, values that may be answered, answers that were not read | {Bytes(Resp.MaxBytesUnderWay)} |",
        $"time to read answers, when this memory is full | {Resp.ReadsWithin.TotalSeconds} s |",
        $"arguments before the password was given | {Number(Before.MaxArguments)} of {Bytes(Before.MaxArgumentBytes)} each |",
        "a field, its value, a member or an element | as a value |",
        $"an answer, where each item counts {OfCommands("GatheredAnswers", "ItemSize")} bytes more | {Bytes(CommandLimits.MaxTogether)} |",
        $"what is sorted, copied, dumped, restored or stored at once, where each member counts {Cell.Overhead} bytes more (32 in a list) | "
            + $"{Bytes(CommandLimits.MaxTogether)} |",
        $"what one command reads of an object | {Bytes(KeyTurn.MostRead)} |",
        $"work of a command or a transaction | {OfCommands("Work", "MostSteps") / 1e6} million steps.",
        $"the lengths of the two strings of `LCS`, multiplied | {OfCommands("CommonSubsequence", "MostPairs") / 1e6} million |",
        $"the text of a floating-point number | {Number(OfCommands("Numeral", "MostBytes"))} bytes |",
        $"commands of one connection that may answer many members, and run at a time | {(Resp.MaxBytesUnderWay - 1) / CommandLimits.MaxTogether} |",
        $"items in a page, or in one `POST` | {Number(ItemJson.MaxItems)} |",
        $"the body of such a `POST` | {Bytes(Private(typeof(ObjectEndpoints), "MaxItemsBytes"))} |",
        $"keys of a transaction, a script or `MSETNX` | {Number(KeyTurn.MostKeys)} |",
        $"commands of a transaction | {Number(RespTransaction.MostCommands)} |",
        $"its commands together, and its answers together | {Bytes(CommandLimits.MaxTogether)} each |",
        $"the values that its keys hold | {Bytes(KeyTurn.MostRead)} |",
        $"the keys and values that it writes | {Bytes(KeyTurn.MostWritten)} |",
        $"all values that its commands make on the way, as by `APPEND` | {Bytes(Transaction.MostPut)} |",
        $"time of a script, or of all scripts of a transaction | {ScriptLimits.Steps / 1e6} million steps, about a quarter of a second. "
            + $"{ScriptLimits.Milliseconds / 1e3} s by the clock |",
        $"its memory, with what is not yet collected | {Bytes(ScriptLimits.MemoryBytes)} |",
        $"its answer | {Bytes(ScriptLimits.AnswerBytes)}, where each item counts 32 bytes more. {ScriptLimits.Depth} tables deep |",
        $"the text of a script or a library | {Bytes(ScriptLimits.SourceBytes)}, with {Number(ScriptLimits.Branches)} of ",
        "an argument of `EVAL`, `EVALSHA` or `FCALL` | as a value |",
        $"repetitions and brackets in a pattern | {ScriptLimits.PatternDepth} |",
        $"scripts of one connection that run at a time | {(Resp.MaxBytesUnderWay - 1) / ScriptLimits.AnswerBytes} |",
        $"scripts that a node knows | {Number(Private(typeof(ScriptCache), "MostScripts"))}, and {Bytes(Private(typeof(ScriptCache), "MostBytes"))} |",
        "all libraries of functions together | as a value |",
        $"connections | {Number(Private(typeof(DoorListeners), "HttpConnections"))} with TLS",
        $"values of all clients together, on their way in or out | {Bytes(Private(typeof(ValueEndpoints), "MaxHeldBytes"))} |",
        $"checkpoints of a node; a backup needs one or two | {NodeCheckpoints.Most} |",
        $"time that a checkpoint is not asked for | {NodeCheckpoints.Lease.TotalMinutes} minutes |",
        $"requests for checkpoints that wait for the disk | {CheckpointEndpoints.MaxAtWork} |",
        $"parameters in a body | {Bytes(Private(typeof(BodyParameters), "MaxBytes"))} |",
        "JSON in such a body | one level |",
        $"method and URL together | {Bytes(Http.MaxRequestLineSize)} |",
        $"headers of a request | {Http.MaxRequestHeaderCount}, and {Bytes(Http.MaxRequestHeadersTotalSize)} together |",
    ];

    [Theory]
    [MemberData(nameof(Rows))]
    public void A_limit_is_what_the_manual_says(string row) =>
        Assert.Contains(File.ReadLines(Document()), line => line.StartsWith($"| {row}", StringComparison.Ordinal));

    [Fact]
    public void The_manual_has_no_limit_of_a_node_that_nobody_compares()
    {
        var listed = File.ReadLines(Document()).TakeWhile(line => line != "## .NET client")
            .Count(line => line.StartsWith("| ", StringComparison.Ordinal) && !line.StartsWith("| what |", StringComparison.Ordinal));
        Assert.Equal(Rows.Count, listed);
    }

    private static long Default(string setting) => ConfigurationFiles.Reference.GetByteSize($"kv-store.{setting}")!.Value;

    private static long Private(Type type, string name) => Convert.ToInt64(
        type.GetField(name, BindingFlags.Static | BindingFlags.NonPublic | BindingFlags.Public)!.GetRawConstantValue(), CultureInfo.InvariantCulture);

    private static long OfCommands(string type, string name) => Private(typeof(Command).Assembly.GetTypes().Single(known => known.Name == type), name);

    private static string Number(long number) => number.ToString("N0", CultureInfo.InvariantCulture);

    private static string Bytes(long bytes) => bytes % (1 << 20) == 0 ? $"{bytes >> 20} MiB" : $"{bytes >> 10} KiB";

    private static string Document([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "docs", "reference", "limits.md");
}
