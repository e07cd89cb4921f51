using KvStore.Node.Overload;

namespace KvStore.TestSupport.InProcess;

/// <summary>Keeps a node overloaded until it is disposed of, with requests that are queued and never sent.</summary>
internal sealed class FullGate : IDisposable
{
    private const int Requests = 5000;

    private readonly AdmissionGate _gate;

    public FullGate(AdmissionGate gate)
    {
        _gate = gate;
        for (var i = 0; i < Requests; i++) gate.OnQueued();
    }

    public void Dispose() => _gate.OnEnded([.. Enumerable.Repeat(_gate.OnSent(Requests), Requests)]);
}
