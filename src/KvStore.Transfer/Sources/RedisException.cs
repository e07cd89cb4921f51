using KvStore.Redis.Commands;

namespace KvStore.Transfer.Sources;

/// <summary>A Redis server could not be reached, or has refused a command. The message names the server.</summary>
internal sealed class RedisException(string message, bool isTemporary) : IOException(message)
{
    /// <summary>Whether a later attempt may succeed without a change of the command line.</summary>
    public bool IsTemporary { get; } = isTemporary;

    public static RedisException Of(RedisAddress server, string command, Reply.Error error)
    {
        var advice = error.Code switch
        {
            "NOAUTH" or "WRONGPASS" => " Put the user and the password into the URL, or set REDISCLI_AUTH.",
            "NOPERM" or "ERR" when command == "PSYNC" => " If the server allows no replicas, copy it with kv diff --repair.",
            _ => "",
        };
        var isTemporary = error.Code is "LOADING" or "BUSY" or "NOMASTERLINK" or "MASTERDOWN" or "CLUSTERDOWN" or "TRYAGAIN"
            || error.Text.StartsWith("max number of clients", StringComparison.Ordinal);
        var reason = $"{error.Code} {error.Text.TrimEnd('.')}";

        // The error for an unknown command repeats its arguments.
        if (command == "AUTH" && error.Text.StartsWith("unknown command", StringComparison.Ordinal)) reason = "it is unknown";
        return new RedisException($"{server} has refused {command}: {reason}.{advice}", isTemporary);
    }
}
