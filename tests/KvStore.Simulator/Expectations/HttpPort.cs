using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace KvStore.Simulator.Expectations;

/// <summary>Sends requests to the HTTP routes for values.</summary>
/// <param name="bucket">The bucket of the keys.</param>
/// <param name="send">Sends a request with a relative address to a node. Without a response it returns status 504, or 503 if it
/// could not connect.</param>
internal sealed class HttpPort(string bucket, Func<int, HttpRequestMessage, Task<HttpResponseMessage>> send) : IUserPort
{
    public string Name => "HTTP";

    public IReadOnlyList<Verb> Verbs { get; } =
        [Verb.Get, Verb.Set, Verb.Set, Verb.Set, Verb.Delete, Verb.Delete, Verb.SetIfAbsent, Verb.SetIfUnchanged, Verb.Increment];

    public async Task<UserReply> Send(int node, IReadOnlyList<UserRequest> requests)
    {
        var verb = requests[0].Verb;
        using var request = MessageOf(requests[0]);
        using var response = await send(node, request);
        var body = await response.Content.ReadAsStringAsync();
        var tag = response.Headers.ETag?.Tag ?? "";
        return response.StatusCode switch
        {
            HttpStatusCode.NoContent => UserReply.Acknowledged,
            HttpStatusCode.OK => UserReply.Siblings([body], tag),
            HttpStatusCode.MultipleChoices => UserReply.Siblings(SiblingsIn(body), tag),
            HttpStatusCode.NotFound when verb == Verb.Get => UserReply.Siblings([], tag),
            HttpStatusCode.PreconditionFailed when verb == Verb.SetIfAbsent => UserReply.Present,
            HttpStatusCode.PreconditionFailed or HttpStatusCode.ServiceUnavailable or HttpStatusCode.InsufficientStorage =>
                UserReply.Refused(body),
            HttpStatusCode.GatewayTimeout => UserReply.Unknown(body),
            var status => throw new InvalidOperationException($"No fault explains status {status} for {requests[0]}: {body}"),
        };
    }

    private static string[] SiblingsIn(string body)
    {
        using var json = JsonDocument.Parse(body);
        return
        [
            .. json.RootElement.GetProperty("siblings").EnumerateArray()
                .Select(sibling => Encoding.UTF8.GetString(sibling.GetProperty("base64").GetBytesFromBase64())),
        ];
    }

    private HttpRequestMessage MessageOf(UserRequest request)
    {
        var method = request.Verb switch
        {
            Verb.Get => HttpMethod.Get,
            Verb.Delete => HttpMethod.Delete,
            Verb.Increment => HttpMethod.Post,
            _ => HttpMethod.Put,
        };
        var query = request.TimeToLive is { } life ? $"?ttl={(long)life.TotalSeconds}" : "";
        if (request.Verb == Verb.Increment) query = $"?increment={request.Amount}";
        var message = new HttpRequestMessage(method, $"/v1/buckets/{bucket}/keys/{request.Key}{query}");
        if (request.Value is { } value) message.Content = new StringContent(value);
        if (request.Verb == Verb.SetIfAbsent) message.Headers.IfNoneMatch.Add(EntityTagHeaderValue.Any);
        if (request.Basis is { } basis) message.Headers.IfMatch.Add(new EntityTagHeaderValue(basis.Reply.Context));
        return message;
    }
}
