import { Link } from "@tanstack/react-router";
import { FlaskConical, LayoutDashboard, ShieldCheck, Webhook } from "lucide-react";
import type { ReactNode } from "react";
import { useTenant } from "../../api/context";
import { Section } from "../../ui/Page";

export function NextSteps({ name }: { name: string }): ReactNode {
  const tenant = useTenant().slug;
  const steps = [
    {
      title: "Restrict permissions",
      text: "Without a policy, a device can use every topic.",
      icon: ShieldCheck,
      link: { to: "/tenants/$tenant/credentials", search: { credential: name } },
    },
    {
      title: "Open web client",
      text: "Publish and subscribe from your browser.",
      icon: FlaskConical,
      link: { to: "/tenants/$tenant/workbench" },
    },
    {
      title: "Set up webhooks",
      text: "Notify your backend when devices connect and disconnect.",
      icon: Webhook,
      link: { to: "/tenants/$tenant/webhooks" },
    },
    {
      title: "Monitor your tenant",
      text: "The overview shows connections, messages and limits.",
      icon: LayoutDashboard,
      link: { to: "/tenants/$tenant" },
    },
  ] as const;
  return (
    <Section title="Next steps">
      <ul className="grid gap-3 sm:grid-cols-2">
        {steps.map(({ title, text, icon: Icon, link }) => (
          <li key={title}>
            <Link
              {...link}
              params={{ tenant }}
              activeOptions={{ exact: true }}
              className="flex h-full gap-3 rounded-lg border p-4 hover:bg-canvas"
            >
              <Icon className="mt-0.5 size-4 shrink-0 text-muted" />
              <span>
                <span className="block font-medium">{title}</span>
                <span className="text-muted">{text}</span>
              </span>
            </Link>
          </li>
        ))}
      </ul>
    </Section>
  );
}
