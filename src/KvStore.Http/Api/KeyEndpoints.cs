using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using KvStore.Core.Accounts;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Keys;
using KvStore.Node;
using KvStore.Node.Accounts;
using KvStore.Node.Coordination;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>
/// HTTP routes that show a key's nodes and the copy on each. The key is given as <c>key</c> (URL-encoded bytes) or <c>hex</c>
/// (hexadecimal bytes); <c>bucket</c> is optional.
/// </summary>
internal static class KeyEndpoints
{
    /// <summary>The size of the largest value that is shown.</summary>
    private const int ShownBytes = 256;

    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        routes.MapRead("/v1/locate", (HttpRequest request, string? hex, string? bucket) =>
            Locate(node, RequestAccess.Of(request).Login, QueryBytes.Find(request.QueryString, "key"), hex, bucket))
            .Needs(RouteRule.Read.Taking("key")).Returns<LocateResponse>();
        routes.MapRead("/v1/explain", (HttpRequest request, string? hex, string? bucket) =>
            Explain(node, QueryBytes.Find(request.QueryString, "key"), hex, bucket))
            .Needs(RouteRule.Admin.Taking("key")).Returns<ExplainResponse>();
    }

    internal static IResult Locate(KvNode node, Login login, byte[]? named, string? hex, string? bucketName)
    {
        if (BucketName.TryCreate(bucketName ?? BucketName.Default.Value, out var name, out _)
            && login.Refusal(Access.InBucket(Role.Read, name)) is { } deniedBucket)
            return AccessMiddleware.Denied(deniedBucket);
        var ring = node.Ring;
        if (!TryRead(ring, named, hex, bucketName, out var key, out var bucket, out var wrong)) return Refused(wrong);
        if (login.Refusal(Access.ToKey(Role.Read, key)) is { } deniedKey) return AccessMiddleware.Denied(deniedKey);
        var preferenceList = ring.PreferenceList(key, ring.CopiesOf(bucket));
        var ids = preferenceList.Primaries.Concat(preferenceList.WriteTargets).Distinct().Concat(preferenceList.Fallbacks);
        var nodes = ids.Select((id, i) => new LocateResponse.Node(
            Position: i + 1,
            NodeId: id.ToString(),
            Address: ring.Member(id)!.Address,
            Rack: ring.Member(id)!.Rack,
            Role: RoleOf(preferenceList, id),
            Reachable: node.IsReachable(id)));
        return ApiResults.Of(new LocateResponse(
            Key: key.Key.ToString(),
            Bucket: bucket.Name.Value,
            Partition: preferenceList.Partition.Value,
            Epoch: preferenceList.Epoch.ToString(),
            N: preferenceList.N,
            Moving: preferenceList.IsMoving,
            Degraded: preferenceList.IsDegraded,
            Nodes: [.. nodes]));
    }

    internal static async Task<IResult> Explain(KvNode node, byte[]? named, string? hex, string? bucketName)
    {
        var ring = node.Ring;
        if (!TryRead(ring, named, hex, bucketName, out var key, out var bucket, out var wrong)) return Refused(wrong);
        if (bucket.IsStrong) return await StrongCopies.Explain(node, ring, bucket, key);
        var preferenceList = ring.PreferenceList(key, bucket.Quorum.N);
        var copies = await KeyInspection.Ask(preferenceList, key, node.ReplicasOf, node.Settings.Timeouts.Replica);
        var explained = copies.Select(copy => new ExplainedCopy(
            copy.Node, AnswerOf(copy), copy.Answer?.Set.Context.ToString() ?? "", VersionsOf(copy.Answer)));
        return Explanation(ring, bucket, key, preferenceList, AreEqual(copies), explained);
    }

    internal static IResult Explanation(
        Ring ring, BucketDefinition bucket, BucketKey key, PreferenceList preferenceList, bool equal,
        IEnumerable<ExplainedCopy> copies)
    {
        var shown = copies.Select(copy => new ExplainResponse.Copy(
            NodeId: copy.Node.ToString(),
            Address: ring.Member(copy.Node)!.Address,
            Role: RoleOf(preferenceList, copy.Node),
            Answer: copy.Answer,
            Clock: copy.Clock,
            Versions: copy.Versions));
        return ApiResults.Of(new ExplainResponse(
            Key: key.Key.ToString(),
            Bucket: bucket.Name.Value,
            Policy: PolicyNames.Of(bucket.Policy),
            Partition: preferenceList.Partition.Value,
            Epoch: preferenceList.Epoch.ToString(),
            N: preferenceList.N,
            R: bucket.IsStrong ? preferenceList.N / 2 + 1 : bucket.Quorum.R,
            W: bucket.IsStrong ? preferenceList.N / 2 + 1 : bucket.Quorum.W,
            Equal: equal,
            Copies: [.. shown]));
    }

    /// <summary>Whether all primaries that replied have the same state.</summary>
    private static bool AreEqual(ReplicaCopy[] copies) =>
        copies.Where(copy => copy.IsPrimary && copy.Answer is not null).Select(copy => (copy.Answer!.Kind, copy.Answer.Set.Hash))
            .Distinct().Count()
        <= 1;

    private static KeyVersion[] VersionsOf(ReadReply? answer)
    {
        if (answer is null) return [];
        var versions = new List<KeyVersion>();
        foreach (var version in answer.Set.Siblings)
        {
            var isHead = version.Type != ObjectType.Bytes;
            var cells = answer.Set.Cells;
            versions.Add(new KeyVersion
            {
                Dot = version.Dot.ToString(),
                Deleted = version.IsTombstone,
                Type = version.IsTotal ? "total" : isHead ? version.Type.Name() : null,
                Cells = isHead ? cells.CountOf(version.Type) : default(long?),
                Added = version.IsTotal ? version.Added.ToString("+0;-0", CultureInfo.InvariantCulture) : null,
                Bytes = isHead ? cells.Bytes : version.Value.Length,
                Hash = (isHead ? cells.Sum : StableHash.Of(version.Value.Span)).ToString("x16", CultureInfo.InvariantCulture),
                Value = isHead ? null : version.IsTotal ? CountAt(version, answer.Set) : Shown(version),
                Written = ApiTime.Of(version.Timestamp.Milliseconds),
                Expires = ApiTime.Of(version.ExpiresAt),
            });
        }
        return [.. versions];
    }

    /// <summary>
    /// Returns the counter's value for its latest total. Totals include increments from before a SET, so their sum is not the
    /// value.
    /// </summary>
    private static string? CountAt(Sibling total, SiblingSet state) =>
        ObjectView.Flatten(state).Find(total.Dot) is { } count ? Shown(count) : null;

    private static string? Shown(Sibling version) => version.IsTombstone ? null : Shown(version.Value);

    /// <summary>Returns a value if it is a short text.</summary>
    internal static string? Shown(ReadOnlyMemory<byte> value) =>
        value.Length > ShownBytes || !IsText(value.Span) ? null : Encoding.UTF8.GetString(value.Span);

    private static bool IsText(ReadOnlySpan<byte> bytes)
    {
        foreach (var b in bytes)
            if (b < ' ') return false;
        return System.Text.Unicode.Utf8.IsValid(bytes);
    }

    private static string AnswerOf(ReplicaCopy copy) => copy.Answer switch
    {
        { Kind: ReadReplyKind.Found, Provisional: false } => "found",
        { Kind: ReadReplyKind.Found } => "found, not an owner's word",
        { Kind: ReadReplyKind.NotFound } => "not found",
        { Kind: ReadReplyKind.NoInformation } => "no information",
        { Kind: ReadReplyKind.Unreadable } => "damaged",
        _ => AnswerOf(copy.Refusal),
    };

    internal static string AnswerOf(Refusal refusal) => refusal switch
    {
        Refusal.Unreachable => "out of reach",
        Refusal.Expired => "no answer in time",
        _ => $"refused ({refusal})",
    };

    private static string RoleOf(PreferenceList preferenceList, NodeId node)
    {
        if (!preferenceList.IsPrimary(node)) return "fallback";
        if (!preferenceList.IsMoving
            || (preferenceList.OldPrimaries.Contains(node) && preferenceList.NewPrimaries.Contains(node)))
            return "primary";
        return preferenceList.NewPrimaries.Contains(node) ? "new primary" : "old primary";
    }

    private static bool TryRead(
        Ring ring, byte[]? named, string? hex, string? bucketName, out BucketKey name,
        [NotNullWhen(true)] out BucketDefinition? bucket, [NotNullWhen(false)] out string? wrong)
    {
        name = default;
        bucket = null;
        if (!TryReadBytes(named, hex, out var bytes, out wrong)) return false;
        if (!Key.TryCreate(bytes, out var key, out wrong)) return false;
        if (!BucketName.TryCreate(bucketName ?? BucketName.Default.Value, out var bucketOf, out wrong)) return false;
        bucket = ring.Buckets.Find(bucketOf);
        name = new BucketKey(bucketOf, key);
        if (bucket is null) wrong = $"There is no bucket '{bucketOf}'. Nothing was done. List the buckets to see their names.";
        return bucket is not null;
    }

    /// <summary>Reads a key's bytes from the <c>key</c> or <c>hex</c> parameter.</summary>
    internal static bool TryReadBytes(byte[]? named, string? hex, out byte[] bytes, [NotNullWhen(false)] out string? wrong)
    {
        wrong = null;
        bytes = named ?? [];
        if ((named is null) == (hex is null)) wrong = "Give the key as key=TEXT or as hex=DIGITS, not both. Nothing was done.";
        else if (hex is not null && (hex.Length % 2 != 0 || !hex.All(char.IsAsciiHexDigit)))
            wrong = $"'{hex}' is not hexadecimal: it needs an even number of digits 0-9 and a-f. Nothing was done.";
        else if (hex is not null) bytes = Convert.FromHexString(hex);
        return wrong is null;
    }

    private static IResult Refused(string why) => ApiResults.Refused(StatusCodes.Status400BadRequest, why);
}

/// <summary>One node's entry in the reply of <c>/v1/explain</c>.</summary>
internal readonly record struct ExplainedCopy(NodeId Node, string Answer, string Clock, IReadOnlyList<KeyVersion> Versions);
