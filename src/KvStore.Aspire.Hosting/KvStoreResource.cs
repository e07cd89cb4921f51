namespace Aspire.Hosting.ApplicationModel;

/// <summary>A KvStore node for development, in a container. Its connection string is that of the .NET client.</summary>
/// <param name="name">The resource's name.</param>
public sealed class KvStoreResource(string name) : ContainerResource(name), IResourceWithConnectionString
{
    internal const string ClientEndpoint = "tcp";

    /// <inheritdoc/>
    public ReferenceExpression ConnectionStringExpression =>
        ReferenceExpression.Create($"{new EndpointReference(this, ClientEndpoint).Property(EndpointProperty.HostAndPort)}");
}
