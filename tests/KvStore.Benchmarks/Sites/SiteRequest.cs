namespace KvStore.Benchmarks.Sites;

/// <summary>The requests of a <see cref="SiteLoad"/>, which has equal shares of them.</summary>
internal enum SiteRequestKind
{
    Set,
    Increment,
    StrongSet,
    PutItem,
    GetFromOneReplica,
    EventualGetItem,
}

/// <summary>One request and its outcome. Times are seconds since the load began.</summary>
internal sealed record SiteRequest(SiteRequestKind Kind, string Key, RealNode Node, double Due, double Ended, string? Error)
{
    public double Milliseconds => 1000 * (Ended - Due);

    public bool IsWrite => Kind is not (SiteRequestKind.GetFromOneReplica or SiteRequestKind.EventualGetItem);

    public string Title => Kind switch
    {
        SiteRequestKind.Set => "`SET`",
        SiteRequestKind.Increment => "`INCR`",
        SiteRequestKind.StrongSet => "strong `SET`",
        SiteRequestKind.PutItem => "`PutItem`",
        SiteRequestKind.GetFromOneReplica => "read with R=1",
        _ => "eventually consistent `GetItem`",
    };

    /// <summary>Returns a percentile of the latencies, in milliseconds.</summary>
    public static double Percentile(IEnumerable<SiteRequest> requests, double share)
    {
        var latencies = requests.Select(request => request.Milliseconds).Order().ToList();
        return latencies[(int)Math.Ceiling(share * latencies.Count) - 1];
    }

    public static string Errors(IEnumerable<SiteRequest> requests) => string.Join(
        ", ",
        requests.Where(request => request.Error is not null).CountBy(request => request.Error!.Split(' ')[0])
            .Select(error => $"{error.Value:N0} {error.Key}").DefaultIfEmpty("none"));
}
