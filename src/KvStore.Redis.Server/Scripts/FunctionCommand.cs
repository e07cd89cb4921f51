using System.Text;
using KvStore.Core.Identity;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Scripts;
using static KvStore.Redis.Commands.CommandTips;

namespace KvStore.Redis.Server.Scripts;

/// <summary>FUNCTION: loads, lists and deletes libraries. Thread-safe.</summary>
internal sealed class FunctionCommand(StoredFunctions stored, KeySpaces spaces)
{
    private static readonly string[] Forms =
    [
        "LOAD [REPLACE] <code>", "LIST [LIBRARYNAME <pattern>] [WITHCODE]", "DELETE <library>", "FLUSH [ASYNC|SYNC]", "DUMP",
        "RESTORE <payload> [FLUSH|APPEND|REPLACE]", "STATS",
    ];

    public RespCommandInfo Define() => RespCommandGroup.Scripting.Async(
        "FUNCTION", -2, CommandFlags.TouchesAnyKey,
        "Manages the cluster's function libraries: LOAD, LIST, DELETE, FLUSH, DUMP, RESTORE, STATS.", Execute) with
    {
        InEventual = RedisCompatibility.Eventual,
        InStrong = RedisCompatibility.Eventual,
        Subcommands =
        [
            new("DELETE", 3, $"{AllShards} {AllSucceeded}"), new("DUMP", 2), new("FLUSH", -2, $"{AllShards} {AllSucceeded}"),
            new("HELP", 2), new("KILL", 2, $"{AllShards} {OneSucceeded}"), new("LIST", -2, OrderVaries), new("LOAD", -3),
            new("RESTORE", -3), new("STATS", 2, $"{Varies} {AllShards} {SpecialResponse}"),
        ],
    };

    private async ValueTask<RespResult> Execute(RespRequest request)
    {
        var arguments = request.Arguments;
        var cancelled = request.Cancelled;
        return (RespArguments.Keyword(arguments[0]), arguments.Count) switch
        {
            ("LOAD", 3) when RespArguments.Keyword(arguments[1]) != "REPLACE" =>
                Wrong($"Unknown option given: {RespArguments.Text(arguments[1])}"),
            ("LOAD", 2 or 3) => await Add(
                [arguments[^1]], arguments.Count == 3 ? "REPLACE" : "APPEND", added => RespReply.OfText(added[0].Name),
                cancelled),
            ("RESTORE", 2 or 3) =>
                await Restore(arguments[1], arguments.Count == 3 ? RespArguments.Keyword(arguments[2]) : "APPEND", cancelled),
            ("FLUSH", _) when !Subcommands.IsFlush(arguments) => Wrong("FUNCTION FLUSH only supports SYNC|ASYNC option"),
            ("FLUSH", _) => await Add([], "FLUSH", _ => RespReply.Ok, cancelled),
            ("DELETE", 2) => await Delete(RespArguments.Text(arguments[1]), cancelled),
            ("LIST", _) => await Show(catalogue => List(catalogue, arguments), cancelled),
            ("DUMP", 1) => await Show(catalogue => new RespReply.Bulk(catalogue.ToBytes()), cancelled),
            ("STATS", 1) => await Show(Stats, cancelled),
            _ => Subcommands.Other("FUNCTION", arguments, Forms),
        };
    }

    private async Task<RespReply> Restore(ReadOnlyMemory<byte> payload, string policy, CancellationToken cancelled) =>
        policy is not ("FLUSH" or "APPEND" or "REPLACE")
        ? Wrong("Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.")
        : payload.Length > spaces.Gateway.MaxValueBytes
            ? Replies.Of(CommandErrors.TooLarge(payload.Length, spaces.Gateway.MaxValueBytes))
        : FunctionCatalogue.Read(payload) is { } dumped
            ? await Add(dumped.Libraries.Select(library => library.Source), policy, _ => RespReply.Ok, cancelled)
        : Wrong("the payload is not a FUNCTION DUMP from KvStore. Nothing was changed. Load each library with FUNCTION LOAD.");

    private async Task<RespReply> Add(
        IEnumerable<ReadOnlyMemory<byte>> sources, string policy, Func<List<FunctionLibrary>, RespReply> done,
        CancellationToken cancelled)
    {
        if (!FunctionLibrary.TryLoad(sources, spaces.Gateway.CurrentContext(), out var added, out var wrong))
            return Replies.Of(wrong);
        var replaced = policy == "REPLACE" ? added.Select(library => library.Name) : [];
        var problem = await stored.Change(
            policy == "FLUSH", all => all.ExceptBy(replaced, library => library.Name).Concat(added).ToArray(), cancelled);
        return problem is null ? done(added) : RespArguments.Error(problem);
    }

    private async Task<RespReply> Delete(string name, CancellationToken cancelled)
    {
        var problem = await stored.Change(
            again: false,
            all => all.Where(library => library.Name != name).ToArray() is var left && left.Length < all.Count
                ? left
                : Problem.Wrong("Library not found"),
            cancelled);
        return problem is null ? RespReply.Ok : RespArguments.Error(problem);
    }

    private async Task<RespReply> Show(Func<FunctionCatalogue, RespReply> show, CancellationToken cancelled) =>
        (await stored.Read(cancelled)).TryGet(out var catalogue, out var problem)
            ? show(catalogue) : RespArguments.Error(problem);

    private static RespReply List(FunctionCatalogue catalogue, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var withCode = false;
        var pattern = "*"u8.ToArray();
        for (var i = 1; i < arguments.Count; i++)
        {
            var keyword = RespArguments.Keyword(arguments[i]);
            if (keyword == "WITHCODE") withCode = true;
            else if (keyword != "LIBRARYNAME") return Wrong($"Unknown argument {RespArguments.Text(arguments[i])}");
            else if (++i == arguments.Count) return Wrong("library name argument was not given");
            else pattern = Encoding.Latin1.GetBytes(RespArguments.Keyword(arguments[i]));
        }
        if (pattern.Length > GlobPattern.MaxBytes) return RespArguments.PatternTooLong;
        return new RespReply.Array([.. catalogue.Libraries
            .Where(library => GlobPattern.Matches(pattern, Encoding.ASCII.GetBytes(library.Name.ToUpperInvariant())))
            .Select(library => Map(
                ("library_name", RespReply.OfText(library.Name)), ("engine", RespReply.OfText("LUA")),
                ("functions", new RespReply.Array([.. library.Functions.Select(Shown)])),
                ("library_code", withCode ? new RespReply.Bulk(library.Source) : null)))]);
    }

    private static RespReply.Map Shown(FunctionLibrary.Member function) => Map(
        ("name", RespReply.OfText(function.Name)), ("description", Replies.Of(function.Description)),
        ("flags",
            new RespReply.Marked(
                ReplyMark.Members, new RespReply.Array([.. function.Flags.Select(flag => new RespReply.Simple(flag))]))));

    private static RespReply.Map Stats(FunctionCatalogue catalogue) => Map(
        ("running_script", RespReply.Null),
        ("engines", Map(("LUA", Map(
            ("libraries_count", RespArguments.Integer(catalogue.Libraries.Count)),
            ("functions_count", RespArguments.Integer(catalogue.Libraries.Sum(library => library.Functions.Count))))))));

    private static RespReply.Map Map(params (string Name, RespReply? Value)[] entries) =>
        new(
            [.. entries.Where(entry => entry.Value is not null)
                .Select(entry => KeyValuePair.Create(RespReply.OfText(entry.Name), entry.Value!))]);

    private static RespReply.Error Wrong(string text) => new("ERR", text);
}
