using System.CommandLine;
using KvStore.Client;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Cli.Keys;

/// <summary>The per-request options of a read or write: --n, --r or --w, --pr or --pw, --dw, --strict and --timeout.</summary>
internal sealed class RequestOptions(bool isRead)
{
    private readonly Option<int?> _n = new("--n") { Description = "the number of replicas (N)" };
    private readonly Option<int?> _needed = new(isRead ? "--r" : "--w")
    {
        Description = isRead ? "replicas that must reply" : "replicas that must acknowledge",
    };
    private readonly Option<int?> _primaries = new(isRead ? "--pr" : "--pw")
    {
        Description = "how many of these must be primaries",
    };
    private readonly Option<int?> _durable = new("--dw") { Description = "how many of these must sync to disk" };
    private readonly Option<bool> _strict = new("--strict") { Description = "use only primaries, not fallbacks" };
    private readonly Option<double> _timeout = new("--timeout")
    {
        Description = "the request timeout in seconds",
        DefaultValueFactory = _ => 5,
    };

    public Symbol[] All =>
        isRead ? [_n, _needed, _primaries, _strict, _timeout] : [_n, _needed, _primaries, _durable, _strict, _timeout];

    public Symbol TimeoutOption => _timeout;

    public TimeSpan Timeout(ParseResult parsed)
    {
        var seconds = parsed.GetValue(_timeout);
        return seconds is > 0 and <= 60
            ? TimeSpan.FromSeconds(seconds)
            : throw new CliException(ExitCode.Usage, "--timeout must be more than 0 and at most 60 seconds. Nothing was done.");
    }

    /// <summary>Returns whether the request overrides the bucket's quorum settings.</summary>
    public bool HasNumbers(ParseResult parsed) =>
        parsed.GetValue(_strict) || Array.Exists([_n, _needed, _primaries, _durable], one => parsed.GetResult(one) is not null);

    public static BucketName? BucketOf(KeyNameArguments name, ParseResult parsed) => BucketOf(name.Bucket, parsed);

    public static BucketName? BucketOf(Option<string?> option, ParseResult parsed)
    {
        if (parsed.GetValue(option) is not { } text) return null;
        return BucketName.TryCreate(text, out var bucket, out var wrong)
            ? bucket
            : throw new CliException(ExitCode.Usage, $"{wrong} Nothing was done.");
    }

    /// <summary>Returns the requested quorum, or null if the node is to use the bucket's or report that there is none.</summary>
    public async Task<Quorum?> QuorumOf(ParseResult parsed, KvClient client, BucketName? name)
    {
        if (!HasNumbers(parsed)) return null;
        var bucket = (await client.GetRingAsync()).Buckets.Find(name ?? BucketName.Default);
        return bucket is null ? null : Override(parsed, bucket.Quorum);
    }

    /// <summary>Omitted numbers are the bucket's, limited to a lower --n.</summary>
    public Quorum Override(ParseResult parsed, Quorum bucket)
    {
        var n = parsed.GetValue(_n) ?? bucket.N;
        var usual = bucket.Among(n);
        var needed = parsed.GetValue(_needed);
        var primaries = parsed.GetValue(_primaries);
        var sloppy = usual.Sloppy && !parsed.GetValue(_strict);
        var r = isRead ? needed : null;
        var w = isRead ? null : needed;
        var pr = isRead ? primaries : null;
        var pw = isRead ? null : primaries;
        var dw = isRead ? null : parsed.GetValue(_durable);
        return Quorum.TryCreate(
            n, r ?? usual.R, w ?? usual.W, pr ?? usual.PR, pw ?? usual.PW, dw ?? usual.DW, sloppy, out var quorum, out var wrong)
            ? quorum
            : throw new CliException(ExitCode.Usage, $"{wrong} Nothing was done.");
    }
}
