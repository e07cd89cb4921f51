using System.Buffers;
using System.Collections.Frozen;
using System.Text.Json;
using KvStore.Core.Accounts;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Node.Accounts;
using KvStore.Node.Actors;
using KvStore.Node.Clients;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.Tables;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Node.TableApi;

/// <summary>
/// Serves .NET clients with the operations of the DynamoDB port. Thread-safe.
/// <para>Invariant: the attempts of a write have one token at every node, so the write is applied once.</para>
/// </summary>
internal sealed class ClientTables(ITableService tables, ClientSender clients, AdmissionGate gate, AuditLog audit)
    : IClientOperations
{
    private readonly TableAdmission _admission = new(gate, clients.Failures.Queue);

    /// <summary>Created on first use, because most clusters have no tables.</summary>
    private FrozenDictionary<TableAction, Operation> Operations => field ??= new ItemOperations(tables).All
        .Concat(new TableOperations(tables, EchoedProtection.Refused).All)
        .Append(new Operation(nameof(TableAction.DescribeKeys), Role.Read, DescribeKeys))
        .Where(operation => Enum.IsDefined(typeof(TableAction), operation.Name))
        .ToFrozenDictionary(operation => Enum.Parse<TableAction>(operation.Name));

    public void Start(RunCommand request, Login login, Caller? caller, ClientReply replyTo) =>
        _ = Serve(request, login, caller, replyTo);

    private static IWireMessage ReplyTo(RequestId id, TableError error) => error.Type switch
    {
        ErrorType.ConditionalCheckFailed => new CommandDone(id, RequestResult.Done, CommandFailure.None, default),
        ErrorType.InternalServerError => new CommandDone(id, RequestResult.Unknown, CommandFailure.TooFewPrimaries, default),
        ErrorType.Throttling => BadRequest.Temporary(id, error.Message),
        ErrorType.TransactionConflict => BadRequest.Temporary(id, "A transaction has locked the item. Nothing was changed."),
        ErrorType.ResourceNotFound => new BadRequest(id, "The table does not exist, or is not active. Nothing was changed."),
        _ when error.Message.Contains("Nothing was changed.", StringComparison.Ordinal) => new BadRequest(id, error.Message),
        _ => new BadRequest(id, $"{error.Message.TrimEnd('.')}. Nothing was changed."),
    };

    private static ReadOnlyMemory<byte> Encode(ApiReply reply)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes, ItemJson.WriterOptions);
        json.WriteStartObject();
        reply.WriteMembers(json);
        json.WriteEndObject();
        json.Flush();
        return bytes.WrittenMemory;
    }

    private async Task Serve(RunCommand request, Login login, Caller? caller, ClientReply replyTo)
    {
        try
        {
            using var share = clients.Memory.Open();
            replyTo.OnReply(await Answer(request, login, caller, new CallMemory(share, clients.Attempts.Time)));
        }
        catch (TableException refusal)
        {
            replyTo.OnReply(ReplyTo(request.Request, refusal.Error));
        }
        catch (ProtocolException denial)
        {
            replyTo.OnReply(new BadRequest(request.Request, DenialText.OfRequest(denial.PlainMessage)));
        }
        catch (Exception failure)
        {
            // The client times out, because the outcome may be unknown.
            clients.Failures.Report(PortFailures.Client, failure);
        }
    }

    private async ValueTask<IWireMessage> Answer(RunCommand request, Login login, Caller? caller, CallMemory memory)
    {
        var id = request.Request;
        if (request.Invocation.Span is not [_, var action, ..] || !Operations.TryGetValue((TableAction)action, out var operation))
            return new BadRequest(id, "This node does not know the operation. Nothing was changed. Upgrade the nodes.");
        var body = request.Invocation[2..];
        await _admission.Admit();
        var parsedBytes = await memory.ReserveParsed(body);
        var document = JsonMemory.Parse(body, parsedBytes, RequestJson.Parse);
        using var pooled = JsonMemory.IsPooled(parsedBytes) ? document : null;
        var call = new Call(operation, document.RootElement, login, Host: "", memory)
        {
            Invocation = operation.Role == Role.Read
                ? null
                : RequestToken.OfInvocation(login.Account, $"{id.Session} {id.Sequence}", operation.Name, body.Span),
        };
        using var ticket = operation.Role == Role.Write ? await _admission.AdmitWrite(body.Length) : null;
        memory.Ticket = ticket;

        // The client has given up this attempt, and its next write may already have been applied.
        if (request.StartBy < gate.Now) return new Busy(id);
        var reply = await call.Run(audit, caller);
        ticket?.EndAttempt(isServed: reply.Error is null);
        return reply.Error?.Cause is { } error
            ? ReplyTo(id, error)
            : new CommandDone(id, RequestResult.Done, CommandFailure.None, Encode(reply));
    }

    private async Task<ApiReply> DescribeKeys(Call call)
    {
        var name = TableShapes.Validate(TableShapes.NameOnly, call.Json);
        var mayWrite = call.Login.Rights.Allows(Access.ToTable(Role.Write, name));
        if (!mayWrite) call.Authorize(name);
        return await tables.FindTable(name) is { } table
            ? ApiReply.Of(("Table", TableDescription.Of(table, _ => (0, 0))))
            : ApiReply.Empty;
    }
}
