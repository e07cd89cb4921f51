using KvStore.Commands;

namespace KvStore.Server.Resp.Commands;

/// <summary>MEMORY USAGE. While the ring's level keeps it from travelling, all keys are strings, and it runs here on what a read finds.</summary>
internal static class MemoryCommand
{
    public static RespCommandInfo Of(KeyAccess keys) =>
        TypeCommands.Describe(CommandList.Find("MEMORY")!, keys) with { Execute = request => Execute(keys, request) };

    private static async ValueTask<RespAnswer> Execute(KeyAccess keys, RespRequest request)
    {
        var invocation = new Invocation(request.Name, request.Arguments);
        if (!CommandList.TryParse(invocation, out var command, out _) || command.Level <= keys.Spaces.Ring.Level) return await keys.Run(request);
        var name = request.Arguments[1];
        if (!keys.Find(request, name).TryGet(out var target, out var problem)) return Arguments.Error(problem);
        if (!(await target.Space.Read(target.Key, request.Cancelled)).TryGet(out var held, out problem)) return Arguments.Error(problem);
        return held.Exists ? Arguments.Integer(name.Length + held.Bytes.Length) : RespReply.Null;
    }
}
