using KvStore.Client.Requests;
using KvStore.Hosting.DataProtection;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Hosting;

/// <summary>Stores the keys of ASP.NET Core Data Protection in KvStore.</summary>
public static class KvStoreDataProtectionExtensions
{
    /// <summary>
    /// Shares the keys that protect cookies, so that each instance of an application accepts the sessions and logins of the
    /// others. It needs a client, which <see cref="KvStoreServiceExtensions.AddKvStoreClient"/> registers.
    /// </summary>
    /// <param name="builder">The result of <c>AddDataProtection</c>.</param>
    /// <param name="key">The key of the list that holds them.</param>
    /// <param name="bucket">An existing bucket that evicts no keys. Whoever can read the list can forge a login.</param>
    /// <param name="clientName">The name of a keyed client; null for the client without a key.</param>
    public static IDataProtectionBuilder PersistKeysToKvStore(
        this IDataProtectionBuilder builder, string key = "DataProtection-Keys", string bucket = "default",
        string? clientName = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        CheckedArguments.KeyOf(key);
        var name = CheckedArguments.BucketOf(bucket);
        builder.Services.AddOptions<KeyManagementOptions>().Configure<IServiceProvider>((options, services) =>
            options.XmlRepository = new KvXmlRepository(HostedClients.Find(services, clientName, "key repository"), name, key));
        return builder;
    }
}
