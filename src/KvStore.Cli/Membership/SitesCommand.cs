using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Outcomes;

namespace KvStore.Cli.Membership;

/// <summary>kv sites: shows what losing each site would do, sets the sites and their order, or turns them off.</summary>
internal static class SitesCommand
{
    private const string Route = "/v1/sites";

    public static Command Create()
    {
        var names = new Argument<string[]>("site")
        {
            Description = "all sites, the preferred one first", Arity = ArgumentArity.ZeroOrMore,
        };
        var off = new Option<bool>("--off") { Description = "stop requiring two sites for a write, and spread the leaders" };
        return HttpVerb.Create(
            "sites", "Show what losing each site would do, or set the sites and their order.",
            context => (context.Parsed.GetValue(names) ?? [], context.Parsed.GetValue(off)) switch
            {
                ([], false) => HttpVerb.Show<SitesResponse>(context, Route, Write),
                ([], true) => Change(
                    context, HttpMethod.Delete, Route, "sites are off: an acknowledged write may now be in one site only"),
                (var sites, false) => Set(context, sites),
                _ => throw new CliException(ExitCode.Usage, "give either the sites or --off; nothing was changed."),
            },
            names, off);
    }

    /// <summary>Returns the lines on sites for a status or a plan. There are none for a cluster without sites.</summary>
    public static IEnumerable<string> Describe(IReadOnlyList<SiteSummary>? sites, string prefix = "") => (sites ?? [])
        .Select(site => $"{prefix}if site {site.Name} ({(site.Preferred ? "preferred, " : "")}"
            + $"{ProgressLine.Count(site.Members, "node")}) is lost: {site.IfLost.Summary}");

    public static void RemarkWarnings(IReadOnlyList<string>? warnings)
    {
        foreach (var warning in warnings ?? []) HttpVerb.Remark($"warning: {warning}");
    }

    private static Task<int> Set(VerbContext context, string[] sites)
    {
        // A site may have no members, so the cluster would accept a mistyped option as one.
        if (Array.Find(sites, site => site.StartsWith('-')) is { } option)
            throw new CliException(ExitCode.Usage, $"{option} is not an option; nothing was changed. See kv sites --help.");
        return Change(
            context, HttpMethod.Put, $"{Route}?order={Uri.EscapeDataString(string.Join(',', sites))}",
            $"the sites are {string.Join(", ", sites)}; leaders move to the first that is up");
    }

    private static async Task<int> Change(VerbContext context, HttpMethod method, string path, string result)
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            var answer = await endpoint.Send<ChangeResponse>(method, path, context.Cancelled);
            var exitCode = HttpVerb.Say(context, answer, _ => result);
            RemarkWarnings((await endpoint.Get<SitesResponse>(Route, context.Cancelled)).SiteWarnings);
            return exitCode;
        }
    }

    private static void Write(SitesResponse reply)
    {
        var table = new TextTable("site", "preferred", "nodes", "if it is lost");
        foreach (var site in reply.Sites) table.AddValues(site.Name, site.Preferred, site.Members, site.IfLost.Summary);
        if (reply.Sites.Count > 0) table.Write(Console.Out);
        else HttpVerb.Remark("this cluster has no sites. kv sites A B C treats the racks A, B and C as sites");
        RemarkWarnings(reply.SiteWarnings);
    }
}
