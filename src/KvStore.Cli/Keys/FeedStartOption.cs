using System.CommandLine;
using KvStore.Core.Changes;

namespace KvStore.Cli.Keys;

/// <summary>The option --from of the commands that read a change feed.</summary>
internal sealed class FeedStartOption(string description)
{
    public Option<string> Option { get; } =
        new Option<string>("--from") { Description = description }.AcceptOnlyFromAmong("snapshot", "now");

    public FeedStart Read(ParseResult parsed) => parsed.GetValue(Option) == "now" ? FeedStart.Now : FeedStart.Snapshot;
}
