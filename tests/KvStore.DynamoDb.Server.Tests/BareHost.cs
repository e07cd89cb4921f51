using System.Net;
using KvStore.Node.Accounts;
using KvStore.Node.Memory;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Hosts an API without the listener, so that a test can choose its service, accounts, memory and clock.</summary>
internal sealed class BareHost : IRequestGuard
{
    public Caller Caller { get; set; } = new(new LoginPort("dynamodb", password: ""), new IPEndPoint(IPAddress.Loopback, 1));

    public int BodiesRead { get; private set; }

    public static async Task<WebApplication> Start(DynamoDbApi api)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        app.Run(api.Serve);
        await app.StartAsync();
        return app;
    }

    public Caller Admit(HttpRequest request) => Caller;

    public async ValueTask<ReadOnlyMemory<byte>> ReadBody(HttpRequest request, RequestMemory.Share share)
    {
        BodiesRead++;
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body);
        return body.ToArray();
    }
}
