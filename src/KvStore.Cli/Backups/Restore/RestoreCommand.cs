using System.CommandLine;
using System.Text;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Capacity;
using KvStore.Cli.Commands;
using KvStore.Cli.Keys;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Storage;

namespace KvStore.Cli.Backups.Restore;

/// <summary>kv restore: restores a full backup into an empty cluster, or selected buckets and keys into any cluster.</summary>
internal sealed class RestoreCommand
{
    public const string Name = "restore";

    private readonly Argument<string> _folder = new("folder") { Description = "the directory or s3:// URL of kv backup" };
    private readonly Option<string?> _backup = new("--backup")
    {
        Description = "the name of a backup (default: the latest state)",
    };
    private readonly Option<string?> _at = new("--at")
    {
        Description = "a time of a continuous backup, such as 14:32:05, 2026-01-31T13:32:05Z or '10m ago'",
    };
    private readonly Option<bool> _list = new("--list")
    {
        Description = "show the backups, the restorable times, and when data was flushed or dropped",
    };
    private readonly Option<string[]> _tables = new("--table")
    {
        Description = "only this DynamoDB table. Can be given several times",
    };
    private readonly Option<string?> _as = new("--as") { Description = "a new name for the one --bucket or --table" };
    private readonly Option<bool> _merge = new("--merge")
    {
        Description = "with --at or --as: add to a bucket that has keys, or to a table that exists",
    };
    private readonly Option<string?> _scratch = new("--scratch")
    {
        Description = "the directory for temporary files (default: the system's)",
    };
    private readonly Option<string[]> _buckets = new("--bucket") { Description = "only this bucket. Can be given several times" };
    private readonly Option<string[]> _keys = new("--key")
    {
        Description = "only this key, of --bucket or of default. Can be given several times",
    };
    private readonly Option<bool> _hex = new("--hex") { Description = "each --key is in hexadecimal" };
    private readonly Option<string[]> _match = new("--match")
    {
        Description = "only keys that match this pattern, as in SCAN. Used like --key",
    };
    private readonly Option<bool> _replace = new("--replace")
    {
        Description = "overwrite selected keys that have a value (default: keep them)",
    };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "show the plan, and change nothing" };
    private readonly Option<bool> _yes = new("--yes") { Description = "restore the selection without confirmation" };
    private readonly Option<bool> _risk = new("--accept-risk")
    {
        Description = "restore the readable part of a damaged or incomplete backup, even if keys are missing",
    };
    private readonly Option<bool> _accounts = new("--accounts")
    {
        Description = "restore the accounts and revoked certificates, and no keys",
    };
    private readonly Option<bool> _withoutAccounts = new("--without-accounts")
    {
        Description = "in a full restore, leave out the accounts and revoked certificates",
    };
    private readonly Option<bool> _caches = new("--with-caches")
    {
        Description = "in a repeated full restore, add the keys that --without-caches has left out",
    };
    private readonly Option<bool> _withoutCaches = new("--without-caches")
    {
        Description = "in a full restore, leave out the keys of buckets that evict",
    };
    private readonly Option<bool> _withoutExpiry = new("--without-expiry")
    {
        Description = "also restore selected keys that have expired since, and let no restored key expire",
    };
    private readonly Option<bool> _skipSpace = CapacityCheck.SkipOption();
    private readonly WritePlanOptions _physical = new();
    private readonly ClusterOptions _cluster = new();

    private Option[] Options =>
    [
        _list, _backup, _at, _buckets, _tables, _keys, _hex, _match, _as, _accounts, _withoutAccounts, _merge, _replace,
        _scratch, _dryRun, _yes, _risk, _caches, _withoutCaches, _withoutExpiry, _skipSpace, _physical.PlanFile,
        _physical.Addresses, _physical.Quick,
    ];

    public static Command Create()
    {
        var restore = new RestoreCommand();
        var command = new Command(Name, "Restore a backup into a new cluster, or restore selected buckets or keys.")
        {
            restore._folder,
        };
        foreach (var option in restore.Options) command.Add(option);
        restore._cluster.AddTo(command);
        command.SetAction(restore.Run);
        return command;
    }

    private async Task<int> Run(ParseResult parsed, CancellationToken cancelled)
    {
        var request = RequestOf(parsed);
        DateTimeOffset? at =
            parsed.GetValue(_at) is { } text ? TimeText.Parse(text, DateTimeOffset.UtcNow, TimeZoneInfo.Local) : null;
        try
        {
            if (_physical.IsGiven(parsed)) return await WritePlan(parsed, request, at, cancelled);
            var context = parsed.GetValue(_list) ? null : _cluster.Open(parsed, cancelled);
            var folder = Destinations.Open(parsed.GetValue(_folder)!, cancelled);
            if (context is null) return BackupReport.List(folder, _cluster.WantsJson(parsed));
            var cut = RequestedCut.Of(folder, parsed.GetValue(_backup), at, request.AcceptsRisk);
            if (parsed.GetValue(_accounts) && cut.At is null)
                return await AccountsRestore.Run(cut.Plan.Manifest, request, context);
            var isFullRestore = request.Selection.IsWhole && !parsed.GetValue(_accounts);
            if (isFullRestore && RestoreAdvice.FasterWay(cut) is { } hint) HttpVerb.Remark(hint);
            using var target = await TargetCluster.Open(context.Cluster, context.Cancelled);
            using var scratch = ScratchReplay.DirectoryFor(folder, cut, parsed.GetValue(_scratch));
            using var saved = await ScratchReplay.Run(folder, cut, scratch, context.Cancelled);
            if (saved.Leases.Select(lease => lease.Problem).OfType<string>().FirstOrDefault() is { } why)
                HttpVerb.Remark($"warning: the backup cannot be locked ({why}). Do not run kv backup --keep meanwhile.");
            return parsed.GetValue(_accounts)
                ? await AccountsRestore.Run(saved.Manifest, request, context)
                : await new RestoreRun(saved, target, request, context).Run();
        }
        catch (BackupException problem)
        {
            throw new CliException(ExitCode.Failed, problem.Message);
        }
        catch (StorageException problem)
        {
            throw new CliException(
                ExitCode.Failed,
                $"{problem.Message.TrimEnd('.')}. Nothing was changed. Check that this user can read the folder, "
                + "and that the directory for temporary files (--scratch DIR) has room.");
        }
        catch (OperationCanceledException)
        {
            throw new CliException(ExitCode.Failed, "stopped before the restore began; nothing was changed.");
        }
    }

    private async Task<int> WritePlan(ParseResult parsed, RestoreRequest request, DateTimeOffset? at, CancellationToken cancelled)
    {
        Option[] allowed = [_physical.PlanFile, _physical.Addresses, _physical.Quick, _backup, _at, _scratch, _dryRun, _yes];
        if (Options.Except(allowed).FirstOrDefault(one => parsed.GetResult(one) is { Implicit: false }) is { } other)
            throw Usage($"--write-plan restores a whole cluster as it was, so it takes no {other.Name}.");
        var folder = Destinations.Open(parsed.GetValue(_folder)!, cancelled);
        var cut = RequestedCut.Of(folder, parsed.GetValue(_backup), at, acceptsRisk: false);
        var survey = await PhysicalPlanning.Survey(folder, cut, parsed.GetValue(_scratch), cancelled);
        var plan = survey.PlanAt(_physical.AddressesFor(parsed, survey));
        if (!parsed.GetValue(_physical.Quick))
            plan = await PhysicalPlanning.WithUnfinished(plan, folder, cut, parsed.GetValue(_scratch), cancelled);
        return await _physical.Run(parsed, survey, plan, request, _cluster.WantsJson(parsed), cancelled);
    }

    private RestoreRequest RequestOf(ParseResult parsed)
    {
        var selection = Chosen(parsed);
        var hasTime = parsed.GetValue(_at) is not null;
        var merges = parsed.GetValue(_merge);
        var request = new RestoreRequest(
            selection, parsed.GetValue(_replace), parsed.GetValue(_dryRun), parsed.GetValue(_yes), parsed.GetValue(_risk))
        {
            NeedsEmptyTarget = (hasTime || selection.As is not null) && !merges,
            SkipsSpaceCheck = parsed.GetValue(_skipSpace),
            SkipsAccounts = parsed.GetValue(_withoutAccounts),
        };
        if (parsed.GetValue(_list) && Options.Count(one => parsed.GetResult(one) is { Implicit: false }) > 1)
            throw Usage("--list restores nothing, so it takes no option of a restore.");
        if (hasTime && parsed.GetValue(_backup) is not null) throw Usage("Give either --at or --backup.");
        if (parsed.GetValue(_accounts)
            && request is not { Replaces: false, AcceptsRisk: false, Selection: { IsWhole: true, WantsCaches: null } })
            throw Usage("--accounts restores no keys, so it takes no option that refers to them.");
        if (request.SkipsAccounts && parsed.GetValue(_accounts)) throw Usage("Give either --accounts or --without-accounts.");
        if (parsed.GetValue(_withoutCaches) && (parsed.GetValue(_caches) || !selection.IsWhole))
            throw Usage("--without-caches takes no --with-caches, --bucket, --table, --key or --match.");
        if (selection.IsWhole && (request.Replaces || merges))
            throw Usage($"{(merges ? "--merge" : "--replace")} needs --bucket, --table, --key or --match.");
        if (selection.IsWhole && selection.DropsExpiry)
            throw Usage("--without-expiry needs --bucket, --table, --key or --match.");
        return (selection.RenamingProblem() ?? _physical.ProblemIn(parsed)) is { } problem ? throw Usage(problem) : request;
    }

    private RestoreSelection Chosen(ParseResult parsed)
    {
        var buckets = parsed.GetValue(_buckets)!.Select(
            text => BucketName.TryCreate(text, out var name, out var wrong) ? name : throw Usage(wrong));
        var keys = parsed.GetValue(_keys)!.Select(text =>
            Key.TryCreate(KeyNameArguments.Bytes(text, parsed.GetValue(_hex)), out var key, out var wrong)
                ? key
                : throw Usage(wrong));
        var patterns = Array.ConvertAll(parsed.GetValue(_match)!, Encoding.UTF8.GetBytes);
        if (patterns.Any(pattern => pattern.Length > GlobPattern.MaxBytes))
            throw Usage($"A pattern has at most {GlobPattern.MaxBytes} bytes.");
        var selection = new RestoreSelection([.. buckets], keys.ToHashSet(), patterns)
        {
            As = parsed.GetValue(_as),
            WantsCaches = parsed.GetValue(_caches) ? true : parsed.GetValue(_withoutCaches) ? false : null,
            DropsExpiry = parsed.GetValue(_withoutExpiry),
        };
        if (parsed.GetValue(_tables) is [_, ..] tables)
        {
            if (!selection.IsWhole || !selection.TakesEveryKey) throw Usage("--table takes no --bucket, --key or --match.");
            if (!tables.All(RestoreSelection.IsTableName)) throw Usage(RestoreSelection.TableNameRule);
            return selection with { Buckets = [TableBucket.Name], Keys = tables.Select(table => Key.Of(table)).ToHashSet() };
        }
        return selection is { IsWhole: true, TakesEveryKey: false }
            ? selection with { Buckets = [BucketName.Default] }
            : selection;
    }

    private static CliException Usage(string what) => new(ExitCode.Usage, $"{what} Nothing was done.");
}
