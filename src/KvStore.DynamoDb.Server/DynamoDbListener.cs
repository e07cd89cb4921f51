using System.Net;
using Akka.Event;
using KvStore.DynamoDb.Server.Protocol;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.Node;
using KvStore.Node.Accounts;
using KvStore.Node.Actors;
using KvStore.Node.Health;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.TableApi;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;
using KvStore.Ports.Settings;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.DynamoDb.Server;

/// <summary>
/// Connects <see cref="DynamoDbApi"/> to the web application that it shares with the HTTP port, and gives it that port's guard
/// against other sites and its way of reading bodies. Thread-safe.
/// <para>Invariant: a request on the DynamoDB port never reaches a route of the HTTP API, and the reverse.</para>
/// </summary>
internal sealed class DynamoDbListener : IRequestGuard
{
    private readonly SameOriginMiddleware _origin;
    private readonly NodeReadiness _readiness;
    private readonly LoginPort _port;
    private readonly DynamoDbApi _api;
    private readonly TableAdmission _admission;

    private DynamoDbListener(KvNode node, DynamoDbListenerSettings settings, DynamoDbMetrics metrics)
    {
        _readiness = node.Readiness;
        _origin = new SameOriginMiddleware(
            IPAddress.IsLoopback(settings.Endpoint.Address), settings.Public.Host, DynamoDbListenerSettings.Section)
        {
            Origins = settings.Origins,
        };
        _port = new LoginPort("dynamodb", password: "", settings.AdmitsAnonymous);
        _admission = new TableAdmission(node.Admission, PortFailures.Get(node.Disk.ActorSystem).Queue);
        _api = new DynamoDbApi(
            node.OpenTables(settings.WaitsForIndexes), node.Accounts, this, node.RequestMemory, metrics,
            ListenerRuntime.Machine.Time, () => node.Backups, ProtectionOf(node, settings));
    }

    public static EchoedProtection ProtectionOf(KvNode node, DynamoDbListenerSettings? settings)
    {
        var log = Akka.Event.Logging.GetLogger(node.Disk.ActorSystem, typeof(DynamoDbListener));
        return new EchoedProtection(settings is { EchoesProtection: true }, (table, parameter) => log.Warning(
            "Table {0}: {1} is accepted, but has no effect. To protect the data, encrypt the disks and run kv backup --follow.",
            table, parameter));
    }

    public static void AddTo(IServiceCollection services, KvNode node, DynamoDbListenerSettings settings) => services
        .AddSingleton(_ => new DynamoDbMetrics { Outcomes = node.Requests.Ports.DynamoDb })
        .AddSingleton(provider => new DynamoDbListener(node, settings, provider.GetRequiredService<DynamoDbMetrics>()));

    /// <summary>Marks the connections of an endpoint as the DynamoDB port's.</summary>
    public static ListenOptions Mark(ListenOptions listen)
    {
        var listener = listen.ApplicationServices.GetRequiredService<DynamoDbListener>();
        listen.Use(next => connection =>
        {
            connection.Features.Set(listener);
            return next(connection);
        });
        return listen;
    }

    /// <summary>The middleware that precedes routing.</summary>
    public static RequestDelegate Intercept(RequestDelegate next) => context =>
        context.Features.Get<DynamoDbListener>() is { } listener ? listener.Serve(context) : next(context);

    private Task Serve(HttpContext context) =>
        context.Request.Headers.Origin is [{ } origin] && _origin.Origins!.Contains(origin) && CorsHeaders.Add(context)
            ? Task.CompletedTask
            : Answer(context);

    /// <summary>A GET is the port's health check.</summary>
    private Task Answer(HttpContext context) => HttpMethods.IsGet(context.Request.Method) && _readiness.WhyNotReady() is { } why
        ? Results.Text(why, statusCode: StatusCodes.Status503ServiceUnavailable).ExecuteAsync(context)
        : _api.Serve(context);

    public Caller Admit(HttpRequest request) => _origin.WhyRefused(request, isHealthCheck: false) is { } reason
        ? throw ProtocolErrors.Forbidden(reason)
        : HttpLogins.CallerAt(_port, request.HttpContext);

    public async ValueTask<ReadOnlyMemory<byte>> ReadBody(HttpRequest request, RequestMemory.Share share)
    {
        Outcome<ReadOnlyMemory<byte>> read;
        try
        {
            read = await ValueBody.Read(request, ApiLimits.RequestBytes, share, callerDecodes: Gzip.Encodes(request));
        }
        catch (Exception broken) when (broken is IOException or OperationCanceledException)
        {
            throw TableException.Serialization("The request's body is incomplete. Nothing was changed.");
        }
        if (read.TryGet(out var body, out var problem))
        {
            await _admission.Admit();
            return body;
        }
        if (problem.Code == ValueBody.TooLarge) throw ProtocolErrors.TooLarge();
        throw problem == ValueBody.Busy
            ? ProtocolErrors.OutOfMemory()
            : TableException.Validation(
                "Content-Range and any Content-Encoding but gzip are not supported. Nothing was changed. Omit them.");
    }

    public ValueTask<PortTicket?> AdmitWrite(int bytes) => _admission.AdmitWrite(bytes);
}
