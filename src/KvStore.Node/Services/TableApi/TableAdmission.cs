using KvStore.DynamoDb.Tables.Errors;
using KvStore.Node.Overload;
using KvStore.Transport.Loop;

namespace KvStore.Node.TableApi;

/// <summary>The admission of requests on tables. Its methods throw the request's error to refuse it. Thread-safe.</summary>
internal sealed class TableAdmission(AdmissionGate gate, IWorkQueue queue)
{
    /// <summary>Waits briefly for the request's turn.</summary>
    public async ValueTask Admit()
    {
        var isAdmitted = await gate.Admit(queue);
        if (!isAdmitted) throw Overloaded();
    }

    /// <summary>Waits until the cluster has room for a large write. Returns its ticket, or null if it needs none.</summary>
    public async ValueTask<PortTicket?> AdmitWrite(int bytes)
    {
        if (bytes < PortTicket.LargeBytes) return null;
        var ticket = new PortTicket(gate, queue);
        var isAdmitted = await ticket.TakeBytes(bytes, gate.LongWait);
        if (isAdmitted) return ticket;
        AdmissionGate.CountRefusal();
        throw Overloaded();
    }

    private static TableException Overloaded() => new(new TableError(ErrorType.Throttling, AdmissionGate.Refusal));
}
