using System.Collections.Frozen;
using KvStore.Core.Accounts;
using KvStore.DynamoDb.Server.Logins;
using KvStore.DynamoDb.Server.Operations;
using KvStore.DynamoDb.Server.Protocol;
using KvStore.DynamoDb.Server.Statements;
using KvStore.DynamoDb.Server.Streams;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.Node;
using KvStore.Node.Accounts;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;
using Microsoft.AspNetCore.Http;

namespace KvStore.DynamoDb.Server;

/// <summary>The listener's part in a request. Each method throws the request's error to refuse it.</summary>
internal interface IRequestGuard
{
    /// <summary>Checks and returns where the request comes from.</summary>
    Caller Admit(HttpRequest request);

    /// <summary>Reads the body within the size limit and the node's memory budget.</summary>
    ValueTask<ReadOnlyMemory<byte>> ReadBody(HttpRequest request, RequestMemory.Share share);

    /// <summary>Waits until the cluster has room for a large write. Returns its ticket, or null if it needs none.</summary>
    ValueTask<PortTicket?> AdmitWrite(int bytes) => default;
}

/// <summary>
/// Serves DynamoDB's JSON protocol: authenticates a request, runs its operation and sends the reply. Thread-safe.
/// <para>Invariants: (1) the body of an unknown operation or an unknown access key is not read, and a body is parsed only after
/// the login; (2) a request and its reply are charged to the node's memory budget until the reply has been sent; (3) a change of
/// a table's definition is in the audit log before its reply is sent.</para>
/// </summary>
internal sealed class DynamoDbApi(
    ITableService tables, Authenticator accounts, IRequestGuard guard, RequestMemory memory, DynamoDbMetrics metrics,
    TimeProvider time, Func<IEnumerable<BackupStatus>>? backups = null, EchoedProtection? protection = null)
{
    private readonly RequestLogins _logins = new(accounts, time);

    private readonly FrozenDictionary<string, Operation> _byTarget = OperationsOf(tables, metrics, time, backups, protection)
        .ToFrozenDictionary(operation => $"{operation.Service}.{operation.Name}");

    public static IEnumerable<Operation> OperationsOf(
        ITableService tables, DynamoDbMetrics metrics, TimeProvider time, Func<IEnumerable<BackupStatus>>? backups = null,
        EchoedProtection? protection = null) =>
    [
        .. new ItemOperations(tables).All, .. new BatchOperations(tables, metrics).All,
        .. new TableOperations(tables, protection ?? EchoedProtection.Refused).All,
        .. new TransactionOperations(tables).All, .. new StreamOperations(tables).All, .. new RecordOperations(tables, time).All,
        new SingleStatement(tables).Operation, new StatementBatch(tables).Operation, new StatementTransaction(tables).Operation,
        .. new TagOperations(tables).All, .. new InactiveFeatures(tables).All,
        .. new ContinuousBackups(tables, backups, protection ?? EchoedProtection.Refused).All,
        .. Unsupported.Operations.Select(
            one => new Operation(one.Name, Role.Read, _ => throw ProtocolErrors.UnknownOperation(one.Message))),
    ];

    public async Task Serve(HttpContext context)
    {
        if (HttpMethods.IsGet(context.Request.Method))
        {
            ReplyWriter.Write(context.Response, StatusCodes.Status200OK, "healthy: KvStore"u8, "text/plain");
            return;
        }
        var started = time.GetTimestamp();
        var operation = _byTarget.GetValueOrDefault(context.Request.Headers["X-Amz-Target"].ToString());
        using var share = memory.Open();
        var name = operation?.Name ?? "unknown";
        ReplyBody body;
        string? error;
        try
        {
            (body, error) = await Answer(context, operation, share);
        }
        catch (Exception)
        {
            if (context.RequestAborted.IsCancellationRequested) metrics.Outcomes?.CountAbandoned(time.GetElapsedTime(started));
            else metrics.Answered(name, time.GetElapsedTime(started), nameof(ErrorType.InternalServerError));
            throw;
        }
        metrics.Answered(name, time.GetElapsedTime(started), error);
        if (body.Rest is { Count: > 0 } rest) await Send(context, rest, share);
        else
        {
            share.Dispose();
            await context.Response.BodyWriter.FlushAsync();
        }
    }

    /// <summary>Runs a request, and begins its reply. Returns the body, and the name of its error if it has one.</summary>
    private async ValueTask<(ReplyBody Body, string? Error)> Answer(
        HttpContext context, Operation? operation, RequestMemory.Share share)
    {
        var charges = new CallMemory(share, time);
        var isRead = operation?.Role == Role.Read;
        ApiReply reply;
        try
        {
            (reply, isRead) = await Run(context, operation, share, charges);
        }
        catch (TableException refusal)
        {
            reply = ApiReply.Of(ErrorReply.Of(refusal.Error));
        }
        catch (ProtocolException refusal)
        {
            reply = ApiReply.Of(refusal.Error);
        }
        var body = Encode(ref reply, charges, isRead);
        body.CompressFor(context);
        ReplyWriter.Write(context.Response, (int?)reply.Error?.Status ?? StatusCodes.Status200OK, body);
        return (body, reply.Error?.Name);
    }

    /// <summary>Replaces the reply with an error if the node has no memory for it.</summary>
    private static ReplyBody Encode(ref ApiReply reply, CallMemory charges, bool isRead)
    {
        try
        {
            return ReplyWriter.Encode(reply, charges, isRead);
        }
        catch (TableException refusal)
        {
            return ReplyWriter.Encode(reply = ApiReply.Of(ErrorReply.Of(refusal.Error)), charges, isRead);
        }
    }

    /// <summary>Sends one chunk at a time, because the server copies all that it is given.</summary>
    private async Task Send(HttpContext context, List<byte[]> chunks, RequestMemory.Share share)
    {
        foreach (var chunk in chunks)
        {
            var sending = context.Response.BodyWriter.WriteAsync(chunk).AsTask();
            if (await share.Stalls(sending, RequestMemory.StallsWithin, time)) context.Abort();
            await sending;
        }
    }

    private static bool IsJson(string? contentType) =>
        contentType is null
        || contentType.StartsWith(ReplyWriter.ContentType, StringComparison.OrdinalIgnoreCase)
        || contentType.StartsWith("application/json", StringComparison.OrdinalIgnoreCase);

    private async ValueTask<(ApiReply Reply, bool IsRead)> Run(
        HttpContext context, Operation? operation, RequestMemory.Share share, CallMemory charges)
    {
        var request = context.Request;
        var caller = guard.Admit(request);
        if (!HttpMethods.IsPost(request.Method) || !IsJson(request.ContentType)) throw ProtocolErrors.NotDynamoDb();
        if (operation is null) throw ProtocolErrors.UnknownOperation();
        var signature = new RequestSignature(request);
        var login = await _logins.Begin(caller, signature);
        var body = await guard.ReadBody(request, share);
        login ??= await _logins.Verify(caller, signature, body);
        if (Gzip.Encodes(request)) body = await Gzip.Decode(body, share, time);
        var parsedBytes = await charges.ReserveParsed(body);
        var document = JsonMemory.Parse(body, parsedBytes, RequestJson.Parse);
        using var pooled = JsonMemory.IsPooled(parsedBytes) ? document : null;
        var call = new Call(operation, document.RootElement, login, request.Headers.Host.ToString(), charges)
        {
            Invocation = operation.Role != Role.Read && request.Headers["amz-sdk-invocation-id"] is [{ Length: > 0 } id]
                ? RequestToken.OfInvocation(login.Account, id, operation.Name, body.Span)
                : null,
        };
        using var ticket = operation.Role == Role.Write ? await guard.AdmitWrite(body.Length) : null;
        charges.Ticket = ticket;
        var reply = await call.Run(accounts.Audit, caller);
        ticket?.EndAttempt(isServed: reply.Error is null);
        return (reply, call.IsRead);
    }
}
