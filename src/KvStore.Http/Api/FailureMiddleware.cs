using KvStore.DynamoDb.Server;
using KvStore.DynamoDb.Server.Protocol;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Node.Actors;
using KvStore.Transport.Connections;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api;

/// <summary>Reports a bug in an HTTP or DynamoDB request, answers with status 500, and closes the connection.</summary>
internal static class FailureMiddleware
{
    private const string Message =
        "A bug in KvStore has failed this request. A change may have been made. Check its outcome, and see the node's log.";

    private static readonly byte[] DynamoDbReply = System.Text.Encoding.UTF8.GetBytes(
        $$"""{"__type":"com.amazonaws.dynamodb.v20120810#InternalServerError","message":"{{Message}}"}""");

    public static async Task Guard(PortFailures failures, HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (Exception failure) when (!Disconnects.Include(failure))
        {
            var isDynamoDb = context.Features.Get<DynamoDbListener>() is not null;
            failures.Report(isDynamoDb ? PortFailures.DynamoDb : PortFailures.Http, failure);
            var hasBegunReply = context.Response.HasStarted || context.Response.ContentLength is not null;
            if (hasBegunReply) context.Abort();
            else await Answer(context.Response, isDynamoDb);
        }
    }

    private static async Task Answer(HttpResponse response, bool isDynamoDb)
    {
        response.Clear();
        response.StatusCode = StatusCodes.Status500InternalServerError;
        response.Headers.Connection = "close";
        if (isDynamoDb) ReplyWriter.Write(response, response.StatusCode, DynamoDbReply);
        else await response.WriteAsJsonAsync(ErrorResponse.Unknown(Message).WithEmptyEpoch(), ApiJson.Options);
    }
}
