using System.CommandLine;
using KvStore.Cli.Accounts;
using KvStore.Cli.Backups;
using KvStore.Cli.Backups.Restore;
using KvStore.Cli.Buckets;
using KvStore.Cli.Certificates;
using KvStore.Cli.Demo;
using KvStore.Cli.Dumps;
using KvStore.Cli.Help;
using KvStore.Cli.Journals;
using KvStore.Cli.Keys;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Maintenance;
using KvStore.Cli.Membership;
using KvStore.Cli.Shell;
using KvStore.Cli.ShellCompletion;
using KvStore.Cli.Transfer;
using KvStore.Cli.Upgrades;

namespace KvStore.Cli.Commands;

/// <summary>Builds the command tree of kv.</summary>
internal static class AllCommands
{
    public static Command Create()
    {
        var root = new Command("kv", "KvStore, a replicated key-value store.")
        {
            HelpWithExamples.Option(),
            VersionAction.Option(),
            DemoCommand.Create(),
            UpCommand.Create(),
            DownCommand.Create(),
            StatusCommand.Create(),
            LogsCommand.Create(),
            NodeCommand.Create(),
        };
        Command[] others =
        [
            .. RingSubcommands.Create(), .. MembershipCommands.Create(), TransfersCommand.Create(), .. WhereCommands.Create(),
            .. DataCommands.Create(), KeysCommand.Create(), WatchCommand.Create(), ChangesCommand.Create(),
            JournalCommands.Create(),
            BackupCommand.Create(), RestoreCommand.Create(), ExportCommand.Create(), ImportCommand.Create(),
            DiffCommand.Create(), UpgradeCommand.Create(), BucketCommands.Create(), .. HealingCommands.Create(),
            CompactCommand.Create(), ConsoleCommand.Create(), .. InspectionCommands.Create(), RecoverCommand.Create(),
            AccountCommands.Create(), AuditCommand.Create(),
            PlayCommand.Create(), CertCommand.Create(), CompletionCommand.Create(), .. ScriptVerbs.Create(),
        ];
        foreach (var command in others) root.Add(command);
        return root;
    }
}
