using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Client;
using KvStore.Core.Identity;

namespace KvStore.Cli.Keys;

/// <summary>
/// Implements kv put, get and delete for strong buckets, whose keys have a version instead of siblings and a context.
/// </summary>
internal static class StrongKeyVerbs
{
    /// <summary>Returns the bucket if it is strong, or null.</summary>
    /// <param name="client">The connected client.</param>
    /// <param name="name">The bucket's name, or null for the default bucket.</param>
    public static async Task<StrongBucket?> Find(KvClient client, BucketName? name)
    {
        var wanted = name ?? BucketName.Default;
        return (await client.GetRingAsync()).Buckets.Find(wanted) is { IsStrong: true } ? client.Strong(wanted) : null;
    }

    /// <exception cref="CliException">An option was given that strong buckets do not support.</exception>
    public static void Refuse(StrongBucket bucket, params (string Option, bool IsGiven)[] options)
    {
        foreach (var (option, isGiven) in options)
        {
            if (isGiven)
                throw new CliException(
                    ExitCode.Usage,
                    $"bucket '{bucket.Name}' is strong, and {option} is for other buckets; nothing was done. Leave it out.");
        }
    }

    /// <exception cref="CliException">The version is invalid, or the condition does not suit the bucket's policy.</exception>
    public static ulong? Version(StrongBucket? bucket, long? version, CausalToken? unchanged) => (bucket, version) switch
    {
        (not null, _) when unchanged is not null =>
            throw new CliException(
                ExitCode.Usage, $"bucket '{bucket.Name}' is strong, and does not use contexts; nothing was done. Use --version."),
        (_, null) => null,
        (null, _) => throw new CliException(
            ExitCode.Usage, "--version is for strong buckets; nothing was done. In other buckets, use --if-unchanged."),
        (_, >= 0) => (ulong)version,
        _ => throw new CliException(
            ExitCode.Usage, "--version must be the version that kv get --json printed, or 0 for a new key; nothing was done."),
    };

    public static int SayWritten(VerbContext context, StrongResult result)
    {
        var code = CodeOf(result);
        if (context.WantsJson)
        {
            Json.Write(new
            {
                schema = 1,
                outcome = result.IsDone ? "done" : code == ExitCode.Unknown ? "unknown" : "refused",
                message = result.Problem,
                version = result.Version,
                attempts = result.Attempts,
                mismatch = result.Status == StrongStatus.Mismatch,
            });
            return code;
        }
        if (!result.IsDone) throw new CliException(code, result.Problem);
        Console.WriteLine("OK");
        return code;
    }

    public static async Task<int> Show(VerbContext context, StrongResult result, bool raw)
    {
        var code = !result.IsDone ? ExitCode.Failed : result.Data is null ? ExitCode.Absent : ExitCode.Done;
        if (context.WantsJson)
        {
            Json.Write(new
            {
                schema = 1,
                found = result is { IsDone: true, Data: not null },
                known = result.IsDone,
                message = result.Problem,
                values = result.Data is { } value ? new[] { DataCommands.Shown(value) } : [],
                version = result.Version,
                attempts = result.Attempts,
            });
            return code;
        }
        if (!result.IsDone) throw new CliException(code, result.Problem);
        if (result.Data is not { } bytes)
        {
            HttpVerb.Remark("kv: there is no value.");
            return code;
        }
        await using var output = Console.OpenStandardOutput();
        await output.WriteAsync(raw ? bytes : TerminalEscaping.ForOutput(bytes), context.Cancelled);
        if (!raw) await output.WriteAsync("\n"u8.ToArray(), context.Cancelled);
        return code;
    }

    private static int CodeOf(StrongResult result) => result.Status switch
    {
        StrongStatus.Done => ExitCode.Done,
        StrongStatus.Unknown => ExitCode.Unknown,
        _ => ExitCode.Failed,
    };
}
