using System.CommandLine;
using System.Text.RegularExpressions;
using KvStore.Backups.Restore;
using KvStore.Cli.Output;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Cli.Backups.Restore;

/// <summary>kv restore --write-plan: plans a physical restore for standalone or embedded nodes. It contacts no node.</summary>
internal sealed partial class WritePlanOptions
{
    public Option<string?> PlanFile { get; } = new("--write-plan")
    {
        Description = "write this file, with which new nodes start from the backup's files. Much faster for a whole cluster",
    };

    public Option<string[]> Addresses { get; } = new("--address")
    {
        Description = "with --write-plan: a new node's remoting HOST:PORT, once for each (default: the former addresses)",
    };

    public Option<bool> Quick { get; } = new("--quick")
    {
        Description = "with --write-plan: do not read the whole backup to find unfinished imports",
    };

    public bool IsGiven(ParseResult parsed) => parsed.GetValue(PlanFile) is not null;

    /// <summary>Returns the mistake in these options, or null.</summary>
    public string? ProblemIn(ParseResult parsed)
    {
        var addresses = parsed.GetValue(Addresses)!;
        if (parsed.GetValue(Quick) && !IsGiven(parsed)) return "--quick needs --write-plan.";
        if (parsed.GetValue(PlanFile) is not { } file) return addresses.Length > 0 ? "--address needs --write-plan." : null;
        if (file.Length == 0) return "--write-plan needs the name of a file.";

        // Each plan is another cluster, so nodes that read the file before and after would not find each other.
        if (Path.Exists(file)) return $"{file} exists, and nodes may have started from it. Delete it, or give another name.";
        if (Array.Find(addresses, address => !IsAddress(address)) is { } wrong) return $"--address '{wrong}' is not HOST:PORT.";
        var areDistinct = addresses.Distinct(StringComparer.OrdinalIgnoreCase).Count() == addresses.Length;
        return areDistinct ? null : "Each --address must be different.";
    }

    /// <exception cref="CliException">The number of addresses is wrong.</exception>
    public string[] AddressesFor(ParseResult parsed, PhysicalSurvey survey)
    {
        var former = survey.Members.Select(member => member.Address).ToArray();
        var addresses = parsed.GetValue(Addresses) is [_, ..] given ? given : former;
        if (addresses.Length != former.Length)
            throw new CliException(
                ExitCode.Failed,
                $"the backup has {ProgressLine.Count(former.Length, "node")}; nothing was changed. "
                + $"Give one --address for each, in this order: {string.Join(", ", former)}. Nodes can join or leave later.");
        return addresses;
    }

    public async Task<int> Run(
        ParseResult parsed, PhysicalSurvey survey, PhysicalPlan plan, RestoreRequest request, bool wantsJson,
        CancellationToken cancelled)
    {
        PhysicalPlanning.Show(survey, plan, wantsJson ? Console.Error : Console.Out);
        var file = parsed.GetValue(PlanFile)!;
        if (!request.IsDryRun)
        {
            if (!request.IsConfirmed) await PhysicalPlanning.ConfirmAccounts(survey, cancelled);
            PhysicalPlanning.Save(plan, file);
        }
        var message = request.IsDryRun
            ? "nothing was changed (--dry-run)"
            : $"wrote {file}. Start each node with an empty data directory, and with this file as kv-store.restore.plan";
        var shortfall = request.IsDryRun ? null : PhysicalPlanning.ShortfallOf(plan);
        var isIncomplete = shortfall is not null;
        if (isIncomplete)
            message += $". The cluster will run, but {shortfall}: follow the warnings, or choose another --at or --backup";
        var ring = WireCodec.DecodeRing(plan.Ring);
        if (!wantsJson) Console.WriteLine(message);
        else
            Json.Write(new
            {
                schema = 1,
                outcome = request.IsDryRun ? "planned" : Json.OutcomeOf(!isIncomplete),
                message,
                backup = PhysicalPlanning.NameOf(survey.Cut),
                cluster = $"{ring.Cluster}",
                nodes = survey.Members.Select(one => new { node_id = $"{one.Id}", address = ring.Member(one.Id)!.Address }),
                warnings = PhysicalPlanning.WarningsOf(plan),
            });
        return isIncomplete ? ExitCode.Unknown : ExitCode.Done;
    }

    private static bool IsAddress(string text) =>
        text.Length <= RingMember.MaxTextLength && AddressForm().Match(text) is { Success: true } match
        && ushort.TryParse(match.Groups[2].ValueSpan, out _);

    [GeneratedRegex(@"\A(\[[0-9a-fA-F:]+\]|[A-Za-z0-9._-]+):([1-9][0-9]{0,4})\z")]
    private static partial Regex AddressForm();
}
