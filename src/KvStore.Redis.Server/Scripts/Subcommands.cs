namespace KvStore.Redis.Server.Scripts;

/// <summary>Helpers shared by SCRIPT and FUNCTION.</summary>
internal static class Subcommands
{
    public static bool IsFlush(IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        arguments.Count == 1 || arguments.Count == 2 && RespArguments.Keyword(arguments[1]) is "SYNC" or "ASYNC";

    /// <summary>Returns the reply to a subcommand that matches none of the <paramref name="forms"/>.</summary>
    public static RespReply Other(string command, IReadOnlyList<ReadOnlyMemory<byte>> arguments, string[] forms) =>
        RespArguments.Keyword(arguments[0]) switch
        {
            // A script's limits stop it before a client could request KILL.
            "KILL" => new RespReply.Error("NOTBUSY", "No scripts in execution right now."),
            "HELP" => new RespReply.Array([.. forms.Select(form => new RespReply.Simple($"{command} {form}"))]),
            var keyword when forms.Any(form => form.Split(' ')[0] == keyword) =>
                RespArguments.WrongNumber($"{command}|{keyword}"),
            _ => new RespReply.Error("ERR", $"unknown subcommand '{RespArguments.Text(arguments[0])}'. Try {command} HELP."),
        };
}
