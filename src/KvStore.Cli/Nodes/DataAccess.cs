using Akka.Configuration;
using KvStore.Client;
using KvStore.Http.Contracts.Nodes;
using KvStore.Wire;

namespace KvStore.Cli.Nodes;

/// <summary>
/// Connects the .NET client to a cluster, using the remoting addresses that a node reports over HTTP. The client then fetches the
/// ring and contacts each key's primaries.
/// </summary>
internal static class DataAccess
{
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(10);

    public static async Task<KvClient> Connect(VerbContext context, TimeSpan timeout)
    {
        var (endpoint, status) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            try
            {
                var options = new KvClientOptions
                {
                    ConnectTimeout = ConnectWithin,
                    RequestTimeout = timeout,
                    MaxValueBytes = status.MaxValue,
                };
                var contacts = await RemotingContacts.Of(
                    status, endpoint.Place, place => RemotingContacts.Accepts(place, context.Cancelled));
                var client = await LogIn(contacts, options, UsesTls(status), context);
                await RequireSameCluster(client, endpoint.Place, status);
                return client;
            }
            catch (ArgumentException problem)
            {
                throw new CliException(ExitCode.Usage, $"{problem.Message} Nothing was done.");
            }
            catch (ConfigurationException problem)
            {
                throw new CliException(
                    ExitCode.Usage, $"{problem.Message} Nothing was done; see KV_P12, or KV_CA, KV_CERT and KV_KEY.");
            }
            catch (KvConnectException problem) when (DenialText.IsDenial(problem.Message))
            {
                throw new CliException(
                    ExitCode.Failed,
                    $"{problem.Message} This command uses the remoting port. Set KV_USER and KV_PASSWORD to an account "
                    + "(kv account create), KV_CERT and KV_KEY to an account's certificate, or KV_P12 to a node certificate.");
            }
            catch (KvConnectException problem)
            {
                var advice = context.Cluster.Layout is not null
                    ? ""
                    : " This command uses the remoting port. If that is published under another number, set the node's "
                        + "kv-store.listeners.remoting.public-address.";
                throw new CliException(ExitCode.NothingThere, problem.Message + advice);
            }
        }
    }

    public static bool UsesTls(NodeStatus status) => status.Address.Contains(".ssl.", StringComparison.Ordinal);

    /// <summary>Behind a tunnel, the node's remoting address may lead to a cluster on this machine.</summary>
    private static async Task RequireSameCluster(KvClient client, string place, NodeStatus status)
    {
        var reached = (await client.GetRingAsync()).Cluster.ToString();
        if (reached == status.Cluster) return;
        await client.DisposeAsync();
        throw new CliException(
            ExitCode.NothingThere,
            $"the node at {place} has the remoting address {status.Address}, but from here its cluster's addresses lead "
            + "to another cluster; nothing was done. Run the command on a machine that reaches the nodes' remoting ports.");
    }

    private static async Task<KvClient> LogIn(
        IEnumerable<string> contacts, KvClientOptions options, bool isTls, VerbContext context)
    {
        var keys = context.Cluster.Keys;
        var isApplication = isTls && keys.Bundle is null;
        if (isApplication && keys.Ca is null)
            throw new CliException(
                ExitCode.Usage,
                "this cluster uses TLS, and this command needs its certificate authority; nothing was done. Set KV_CA to "
                + "its ca.pem file, or KV_P12 to the .p12 file of a node certificate (kv cert node).");
        options = isApplication
            ? options with { AuthorityFile = keys.Ca, CertificateFile = keys.Certificate, KeyFile = keys.Key ?? keys.Certificate }
            : options with { CertificateFile = keys.Bundle };
        if (keys.User is null && isTls && !isApplication)
        {
            try
            {
                // The password may be meant only for the HTTP port.
                return await KvClient.ConnectAsync(contacts, options, context.Cancelled);
            }
            catch (KvConnectException problem) when (keys.Password is not null && DenialText.IsDenial(problem.Message))
            {
                // The account default has a password.
            }
        }
        return await KvClient.ConnectAsync(
            contacts, options with { User = keys.User, Password = keys.Password }, context.Cancelled);
    }
}
