using System.Diagnostics;
using Akka.Actor;

namespace KvStore.Client.Diagnostics;

/// <summary>
/// The spans of one request, with the attributes of OpenTelemetry's conventions for database clients. A request that several
/// callers share has a span in the trace of each. Not thread-safe.
/// </summary>
internal sealed class RequestSpans
{
    private static readonly ActivitySource Source = new(ClientTelemetry.Name);

    private readonly List<Activity> _spans = [];

    /// <param name="operation">The operation's name.</param>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="contact">The server to report until the request goes to a node. Samplers see only this one.</param>
    public RequestSpans(string operation, string bucket, Address contact)
    {
        var tags = new TagList
        {
            { "db.system.name", "kvstore" }, { "db.namespace", bucket }, { "db.operation.name", operation },
        };
        if (contact.HasGlobalScope)
        {
            tags.Add("server.address", HostOf(contact));
            tags.Add("server.port", contact.Port);
        }
        var parents = CallerTraces.Current is { Count: > 0 } callers ? callers : [default];
        foreach (var parent in parents)
        {
            var span = Source.StartActivity($"{operation} {bucket}", ActivityKind.Client, parent, tags);
            if (span is not null) _spans.Add(span);
        }
    }

    public static bool HasListeners => Source.HasListeners();

    /// <summary>Records a failure that the client reports as a status.</summary>
    public void Fail(WriteStatus status, string problem)
    {
        SetTag("db.response.status_code", status.ToString());
        Fail(status.ToString(), problem);
    }

    public void Fail(string? errorType, string problem)
    {
        SetTag("error.type", errorType);
        foreach (var span in _spans) span.SetStatus(ActivityStatusCode.Error, problem);
    }

    /// <param name="node">The node that has replied, or else the last one that was tried; null if none was.</param>
    public void End(Address? node)
    {
        if (node is { HasGlobalScope: true })
        {
            SetTag("server.address", HostOf(node));
            SetTag("server.port", node.Port);
        }
        // Each span makes the one before it current again.
        for (var i = _spans.Count - 1; i >= 0; i--) _spans[i].Dispose();
    }

    /// <summary>Akka.NET keeps the brackets of an IPv6 address.</summary>
    private static string HostOf(Address address) => address.Host!.Trim('[', ']');

    private void SetTag(string name, object? value)
    {
        foreach (var span in _spans) span.SetTag(name, value);
    }
}
