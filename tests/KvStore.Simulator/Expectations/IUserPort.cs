namespace KvStore.Simulator.Expectations;

/// <summary>One client's way into a cluster. It sends one request at a time, and never repeats one.</summary>
internal interface IUserPort
{
    string Name { get; }

    /// <summary>What it can send. A verb that is listed twice is drawn twice as often.</summary>
    IReadOnlyList<Verb> Verbs { get; }

    bool HasExpiry => true;

    /// <summary>Whether its library chooses the node, so that the given one is ignored.</summary>
    bool ChoosesNode => false;

    /// <summary>Sends one request, or the keys of one <c>MSET</c> or import. A failure is a reply, not an exception.</summary>
    Task<UserReply> Send(int node, IReadOnlyList<UserRequest> requests);
}
