using System.Globalization;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Strong;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Keys;
using KvStore.Node;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api;

/// <summary>The reply of <c>/v1/explain</c> for a strong key, in the format that it has for other keys.</summary>
internal static class StrongCopies
{
    public static async Task<IResult> Explain(KvNode node, Ring ring, BucketDefinition bucket, BucketKey key)
    {
        var preferenceList = ring.PreferenceList(key, ring.CopiesOf(bucket));
        var copies = await StrongInspection.Ask(node, ring, preferenceList, key);
        var contents = copies.Where(copy => copy.Refusal == Refusal.None).Select(copy => StrongCopy.ContentOf(copy.Copy));
        return KeyEndpoints.Explanation(
            ring, bucket, key, preferenceList, equal: contents.Distinct().Count() <= 1,
            copies.Select(copy => new ExplainedCopy(copy.Node, AnswerOf(copy), Clock: "", VersionsOf(copy))));
    }

    private static string AnswerOf(InspectedCopy copy) => copy switch
    {
        { Refusal: Refusal.Unreadable } => "damaged",
        { Refusal: not Refusal.None } => KeyEndpoints.AnswerOf(copy.Refusal),
        { IsCopying: true } => "no information",
        { Copy.Version: > 0 } => "found",
        _ => "not found",
    };

    private static KeyVersion[] VersionsOf(InspectedCopy inspected) =>
        inspected is not { Copy: { Version: > 0 } copy, IsCopying: false }
        ? []
        :
        [
            new KeyVersion
            {
                Dot = string.Create(CultureInfo.InvariantCulture, $"version {copy.Version}"),
                Slot = inspected.Slot,
                Deleted = copy.Type is null,
                Type = copy.Type is null or ObjectType.Bytes ? null : copy.Type.Value.Name(),
                Cells = copy.Members > 0 ? copy.Members : default(long?),
                Bytes = copy.Bytes,
                Hash = copy.Type == ObjectType.Bytes ? copy.Hash.ToString("x16", CultureInfo.InvariantCulture) : "",
                Value = copy.Type == ObjectType.Bytes ? KeyEndpoints.Shown(copy.Start) : null,
                Written = ApiTime.Of(copy.ChangedAt),
                Expires = ApiTime.Of(copy.ExpiresAt),
            },
        ];
}
