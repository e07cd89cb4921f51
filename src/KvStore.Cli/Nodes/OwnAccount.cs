using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Http.Contracts.Accounts;

namespace KvStore.Cli.Nodes;

/// <summary>The account that kv logs in with. Commands plan by its rights; the nodes still check each request.</summary>
internal sealed record OwnAccount(string Name, Rights Rights)
{
    public static readonly OwnAccount Unlimited = new(Account.DefaultName, Rights.All);

    /// <summary>Returns the account at the HTTP port.</summary>
    public static async Task<OwnAccount> At(NodeHttpClient node, CancellationToken cancelled)
    {
        var reply = await node.Get<WhoAmIResponse>("/v1/whoami", cancelled);
        var role = RoleNames.Parse(reply.Role) ?? Role.Admin;
        var plain = new Rights(role, new PatternSet(reply.Buckets), new PatternSet(reply.Keys), new PatternSet(reply.Channels));
        return new OwnAccount(reply.Name, StoredRules.Read(plain, [.. reply.Rules]) ?? plain);
    }

    /// <summary>Returns the account of <see cref="DataAccess"/>, or no limits if that is not the HTTP port's.</summary>
    public static async Task<OwnAccount> ForData(VerbContext context)
    {
        var (node, status) = await context.Cluster.AnyNode(context.Cancelled);
        using (node)
        {
            var account = await At(node, context.Cancelled);
            var keys = context.Cluster.Keys;
            // Without a user, the remoting port prefers a node certificate, and without TLS it sees no certificate at all.
            var isSame = keys.User is not null
                || (DataAccess.UsesTls(status) ? keys.Bundle is null : account.Name == Account.DefaultName);
            return isSame ? account : Unlimited;
        }
    }

    public bool MayRead(BucketName bucket) => Rights.Allows(Access.InBucket(Role.Read, bucket));

    /// <summary>Returns the error message for a request that is not allowed, or null if it is.</summary>
    public string? Refusal(Access access) => Rights.Refusal(Name, access);
}
