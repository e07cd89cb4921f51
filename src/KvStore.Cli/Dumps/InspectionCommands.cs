using System.CommandLine;
using KvStore.Backups.Full;
using KvStore.Cli.Backups;
using KvStore.Cli.Output;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Inspection;

namespace KvStore.Cli.Dumps;

/// <summary>
/// Read-only commands that inspect a store's files. Exit code 1 means that a file is corrupt, unrecognized or missing.
/// </summary>
internal static class InspectionCommands
{
    public static IEnumerable<Command> Create() =>
    [
        new Command("sst", "Show what is in a table file.") { DumpTable() },
        new Command("log", "Show what is in a log file.") { DumpLog() },
        new Command("manifest", "Show what is in a manifest.") { DumpManifest() },
        Verify(),
        Dump(),
    ];

    private static Command DumpTable()
    {
        var file = FileArgument("the table file, such as 000123.sst");
        var blocks = new Option<bool>("--blocks") { Description = "also list the data blocks" };
        var entries = new Option<bool>("--entries") { Description = "also list the entries" };
        var json = JsonOption();
        var command = new Command("dump", "Print the properties of a table file.") { file, blocks, entries, json };
        command.SetAction(parsed =>
            TableDump.Run(parsed.GetValue(file)!, Lines(parsed, json), parsed.GetValue(blocks), parsed.GetValue(entries)));
        return command;
    }

    private static Command DumpLog()
    {
        var file = FileArgument("the log file, such as 000123.log");
        var json = JsonOption();
        var command = new Command("dump", "Print the batches of a log file, and how it ends.") { file, json };
        command.SetAction(parsed => CommitLogDump.Run(parsed.GetValue(file)!, Lines(parsed, json)));
        return command;
    }

    private static Command DumpManifest()
    {
        var file = FileArgument("the manifest, such as MANIFEST-000004");
        var json = JsonOption();
        var command = new Command("dump", "Print the changes in a manifest, and the tables that remain.") { file, json };
        command.SetAction(parsed => ManifestDump.Run(parsed.GetValue(file)!, Lines(parsed, json)));
        return command;
    }

    private static Command Verify()
    {
        var directory = FileArgument("the data directory of a stopped node, or a backup directory");
        var backup = new Option<string?>("--backup")
        {
            Description = "only the backup of this name (default: all in the directory)",
        };
        var json = JsonOption();
        var command = new Command("verify", "Read every byte of a stopped node's data, or of backups. Report what is damaged.")
        {
            directory, backup, json,
        };
        command.SetAction(parsed => BackupFolder.IsAt(parsed.GetValue(directory)!) || parsed.GetValue(backup) is not null
            || BackupFolder.IsInS3(parsed.GetValue(directory)!)
            ? VerificationReport.Run(parsed.GetValue(directory)!, parsed.GetValue(backup), parsed.GetValue(json))
            : StoreVerification.Run(
                parsed.GetValue(directory)!, new LongOutput(Console.Out, parsed.GetValue(json), endsWithReader: false)));
        return command;
    }

    private static Command Dump()
    {
        var directory = FileArgument("the data directory of a stopped node");
        var partition = new Option<int?>("--partition") { Description = "only this partition" };
        var json = JsonOption();
        var command = new Command("dump", "Print the keys, items and events of a stopped node, with hashes of the values.")
        {
            directory, partition, json,
        };
        command.SetAction(parsed =>
        {
            try
            {
                var output = new LongOutput(parsed.GetValue(json) ? new JsonLines(Console.Out) : Console.Out);
                output.WriteLine(DataSetDump.Header);
                var strong = new StrongDump(parsed.GetValue(directory)!, output);
                var keys = DataSetDump.Write(parsed.GetValue(directory)!, output, parsed.GetValue(partition), strong.Write);
                var more = strong.Printed;
                Console.Error.WriteLine($"{keys + more.Keys} keys" + (more.Items + more.Events + more.Snapshots == 0
                    ? ""
                    : $", {more.Items} items, {more.Events} events, {more.Snapshots} snapshots"));
                return ExitCode.Done;
            }
            catch (Exception problem) when (problem is DataSetException or StorageException)
            {
                throw new CliException(ExitCode.Failed, problem.Message);
            }
        });
        return command;
    }

    private static Option<bool> JsonOption() => new("--json") { Description = "print each line as a JSON object" };

    private static LongOutput Lines(ParseResult parsed, Option<bool> json) => new(Console.Out, parsed.GetValue(json));

    private static Argument<string> FileArgument(string description) => new("path") { Description = description };
}
