using KvStore.Commands;
using KvStore.Core.Registers;

namespace KvStore.Node.Coordination;

/// <summary>A command as a strong key's round runs it. Its answers are bytes.</summary>
internal sealed class RegisterFunction(SentCommand command, int maxValueBytes, Func<TimeSpan> clock) : IRegisterFunction
{
    public bool IsRead => command.Command is KeyCommand { Access: Access.Reads } or JointCommand { Access: Access.Reads };

    public ulong EarliestVersion => 1;

    public RegisterDecision Decide(in RegisterContent content, RegisterMoment at)
    {
        Span<Held?> key = [new Held(content.Data is not null, content.Data ?? default, content.ExpiresAt, content.Version) { Floor = content.Floor }];
        var answer = command.Run(key, new Circumstances(at.Wall, at.Random, maxValueBytes, clock)).ToArray();
        return key[0] is { } after
            ? new RegisterDecision(Changes: true, after.BytesOrNull, after.ExpiresAt, answer, answer)
            : RegisterDecision.Only(answer, answer);
    }

    public object Recall(RecentRequest made) => made.Answer.ToArray();
}
